<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>quorate-junit</artifactId>
  <name>Quorate junit</name>
  <description>Stores and clusters for the tests of an application, with or without JUnit.</description>

  <properties>
    <module.name>dev.quorate.junit</module.name>
    <!-- The oldest version that the extension supports. examples/junit runs it on JUnit 6. -->
    <junit.version>5.10.5</junit.version>
    <!-- Waits is the only class that reads the system clock -->
    <forbidden.excluded>dev/quorate/junit/Waits.class</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId></dependency>
    <!-- Endpoints, TLS, passwords and snapshots. -->
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-shaded</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-commons</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-engine</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>declared</id>
            <configuration><usedDependencies><dependency>dev.quorate:quorate-client</dependency></usedDependencies></configuration> <!-- found by its URL -->
          </execution>
          <execution>
            <!-- For dev/measure/start-times -->
            <id>class-path</id><phase>${class-path.phase}</phase><goals><goal>build-classpath</goal></goals>
            <configuration><includeScope>runtime</includeScope><outputFile>${project.build.directory}/classpath</outputFile></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
