<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>quorate-examples</artifactId>
  <version>1</version>
  <description>Programs that use Quorate as any other project does. They are not a module of its build.</description>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <example>ConfigurationView</example>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-bom</artifactId><version>0.1.0-SNAPSHOT</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId></dependency>
    <!-- Only ElectedJob needs these two, for the connections and the snapshots between its members. -->
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-vertx-http</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.20</version><scope>runtime</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>6.1.3</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
      <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version>
        <configuration>
          <executable>${java.home}/bin/java</executable>
          <arguments><argument>-classpath</argument><classpath/><argument>example.${example}</argument></arguments>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
