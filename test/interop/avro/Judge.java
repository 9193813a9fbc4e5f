import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.util.Base64;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;

/**
 * Answers each line "READER tab WRITER tab value|none" with "VERDICT tab READER tab BINARY tab JSON". The last two are one random
 * value of the writer in base64, if it was asked for.
 */
public class Judge {
  public static void main(String[] args) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    for (String line; (line = input.readLine()) != null; ) {
      String[] texts = line.split("\t");
      // Its check of defaults throws for some recursive unions.
      Schema reader = new Schema.Parser().setValidateDefaults(false).parse(texts[0]);
      Schema writer = new Schema.Parser().setValidateDefaults(false).parse(texts[1]);
      String verdict;
      try {
        verdict = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType().name();
      } catch (RuntimeException ambiguous) {
        // It throws if a reader's field matches several fields of a writer's record, even one with another name.
        verdict = "NONE";
      }
      System.out.println(verdict + "\t" + reader + "\t" + (texts[2].equals("value") ? value(writer, line.hashCode()) : "\t"));
    }
  }

  static String value(Schema schema, long seed) throws Exception {
    Object datum = new RandomData(schema, 1, seed).iterator().next();
    ByteArrayOutputStream binary = new ByteArrayOutputStream();
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    for (Encoder encoder : new Encoder[] {EncoderFactory.get().binaryEncoder(binary, null), EncoderFactory.get().jsonEncoder(schema, json)}) {
      new GenericDatumWriter<>(schema).write(datum, encoder);
      encoder.flush();
    }
    return Base64.getEncoder().encodeToString(binary.toByteArray()) + "\t" + Base64.getEncoder().encodeToString(json.toByteArray());
  }
}
