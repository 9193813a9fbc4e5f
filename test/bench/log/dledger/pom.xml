<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>flotilla</groupId>
    <artifactId>parent</artifactId>
    <version>1</version>
    <relativePath>../../../interop/pom.xml</relativePath>
  </parent>
  <groupId>bench</groupId>
  <artifactId>dledger</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <!-- Not the latest release: with this driver, 0.4.3 is several times slower, and its appends time out. -->
    <dependency><groupId>io.openmessaging.storage</groupId><artifactId>dledger</artifactId><version>0.3.2</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>2.0.20</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.20</version></dependency>
  </dependencies>
</project>
