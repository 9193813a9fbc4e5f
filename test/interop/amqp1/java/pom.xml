<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>flotilla</groupId>
    <artifactId>parent</artifactId>
    <version>1</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <groupId>flotilla.interop</groupId>
  <artifactId>amqp1</artifactId>
  <version>1</version>
  <dependencies>
    <dependency><groupId>com.rabbitmq.client</groupId><artifactId>amqp-client</artifactId><version>1.7.0</version></dependency>
  </dependencies>
</project>
