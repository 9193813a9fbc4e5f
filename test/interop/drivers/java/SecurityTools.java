import java.io.*;
import java.lang.reflect.InvocationTargetException;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * kafka-acls, kafka-configs and kafka-console-producer on a secure cluster. A step's outcome is the exit code with the sorted output lines,
 * or with the exception class if the tool failed. The tools run in this JVM, which saves a JVM start for each step.
 */
final class SecurityTools {
  public record Result(int exit, List<String> output) {
    long count(String text) {
      return output.stream().filter(line -> line.contains(text)).count();
    }
  }

  private static final class ToolExit extends Error {
    final int code;

    ToolExit(int code) {
      this.code = code;
    }
  }

  private static final Pattern ERROR = Pattern.compile("org\\.apache\\.kafka\\.common\\.errors\\.(\\w+)");
  private static final Predicate<Result> SUCCEEDS = result -> result.exit() == 0;
  private static final Predicate<Result> FAILS = SUCCEEDS.negate();
  private static final Predicate<Result> LOGS_IN = result -> result.count("SaslAuthenticationException") == 0;

  /** One buffer for all steps, because Scala keeps the first System.out that it sees. */
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final Map<String, Result> outcome = new LinkedHashMap<>();
  private final String topic;
  private final Login user;

  private SecurityTools(String topic) {
    this.topic = topic;
    user = new Login(topic + "-user", "right-password", "SCRAM-SHA-256");
  }

  static Object behave(String topic) throws Exception {
    Driver.create(topic, 1);
    var tools = new SecurityTools(topic);
    tools.createUser();
    tools.changeAcls();
    tools.changeQuotas();
    tools.deleteUser();
    return tools.outcome;
  }

  private void createUser() throws Exception {
    outcome.put("create user", userConfigs("--alter --add-config SCRAM-SHA-256=[iterations=8192,password=" + user.password() + "]"));
    await("describe user", () -> userConfigs("--describe"), result -> result.count("iterations") == 1);
    await("produce without an ACL", () -> produce(user), LOGS_IN);
    await("list ACLs without an ACL", () -> run(user, "AclCommand", "--list"), LOGS_IN);
    await("set a quota without an ACL", () -> run(user, "ConfigCommand", "--alter --user " + user.user() + " --add-config producer_byte_rate=1"), LOGS_IN);
    outcome.put("wrong password", produce(new Login(user.user(), "wrong-password", user.mechanism())));
  }

  private void changeAcls() throws Exception {
    var allow = "--allow-principal User:" + user.user() + " --producer --topic " + topic;
    var deny = "--deny-principal User:" + user.user() + " --operation Write --resource-pattern-type prefixed --topic " + topic;
    var list = "--list --principal User:" + user.user();
    outcome.put("allow", acls("--add " + allow));
    await("produce when allowed", () -> produce(user), SUCCEEDS);
    outcome.put("deny by prefix", acls("--add " + deny));
    await("list ACLs", () -> acls(list), result -> result.count("permissionType") == 4);
    await("produce when denied", () -> produce(user), FAILS);
    outcome.put("remove deny", acls("--remove --force " + deny));
    await("produce when allowed again", () -> produce(user), SUCCEEDS);
    outcome.put("remove by topic", acls("--remove --force --topic " + topic));
    await("list removed ACLs", () -> acls(list), result -> result.count("permissionType") == 0);
  }

  private void changeQuotas() throws Exception {
    var client = " --entity-type clients --entity-name " + topic;
    outcome.put("set user quotas", userConfigs("--alter --add-config producer_byte_rate=1048576,consumer_byte_rate=2097152"));
    await("describe user quotas", () -> userConfigs("--describe"), result -> result.count("byte_rate") == 1);
    outcome.put("set client quota", userConfigs("--alter --add-config request_percentage=50" + client));
    await("describe client quota", () -> userConfigs("--describe" + client), result -> result.count("request_percentage") == 1);
    outcome.put("negative quota", userConfigs("--alter --add-config producer_byte_rate=-1"));
    outcome.put("delete user quotas", userConfigs("--alter --delete-config producer_byte_rate,consumer_byte_rate"));
    outcome.put("delete client quota", userConfigs("--alter --delete-config request_percentage" + client));
  }

  private void deleteUser() throws Exception {
    outcome.put("delete missing credential", userConfigs("--alter --delete-config SCRAM-SHA-512"));
    outcome.put("delete user", userConfigs("--alter --delete-config SCRAM-SHA-256"));
    await("describe deleted user", () -> userConfigs("--describe"), result -> result.count("=") == 0);
    await("produce as deleted user", () -> produce(user), LOGS_IN.negate());
  }

  private Result acls(String options) throws Exception {
    return run(Login.DRIVER, "AclCommand", options);
  }

  private Result userConfigs(String options) throws Exception {
    return run(Login.DRIVER, "ConfigCommand", "--entity-type users --entity-name " + user.user() + " " + options);
  }

  private Result produce(Login login) throws Exception {
    System.setIn(new ByteArrayInputStream("record\n".getBytes()));
    return run(login, "ConsoleProducer", "--sync --topic " + topic);
  }

  /** Brokers apply a change after the controller has acknowledged it. Repeats the step for up to 10 s and keeps its last result. */
  private void await(String what, Callable<Result> step, Predicate<Result> isApplied) throws Exception {
    var result = step.call();
    for (long end = System.nanoTime() + 10_000_000_000L; !isApplied.test(result) && System.nanoTime() < end; result = step.call()) Thread.sleep(200);
    outcome.put(what, result);
  }

  private Result run(Login login, String tool, String options) throws Exception {
    var arguments = new ArrayList<>(List.of("--bootstrap-server", Driver.bootstrap));
    arguments.addAll(login.optionsFor(tool));
    arguments.addAll(List.of(options.split(" ")));
    int exit = callMain(ConsoleTools.classOf(tool).orElseThrow(), arguments);
    var text = printed.toString();
    System.err.printf("%s %s: exit code %d%n%s", tool, options, exit, text);
    var error = ERROR.matcher(text);
    if (exit != 0 && error.find()) return new Result(exit, List.of(error.group(1)));
    return new Result(exit, text.lines().map(String::strip).filter(line -> !line.isEmpty()).sorted().toList());
  }

  private int callMain(String className, List<String> arguments) throws Exception {
    PrintStream out = System.out, err = System.err, capture = new PrintStream(printed, true);
    printed.reset();
    System.setOut(capture);
    System.setErr(capture);
    KafkaUtils.onExit(code -> {
      throw new ToolExit(code);
    });
    try {
      Class.forName(className).getMethod("main", String[].class).invoke(null, (Object) arguments.toArray(String[]::new));
      return 0;
    } catch (InvocationTargetException error) {
      if (error.getCause() instanceof ToolExit exit) return exit.code;
      throw error;
    } finally {
      KafkaUtils.resetExit();
      System.setOut(out);
      System.setErr(err);
    }
  }
}
