<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-core-api</artifactId>
  <name>Quorate core-api</name>
  <description>Public API: value types, inbound and outbound ports, and service provider interfaces for adapters.</description>

  <properties>
    <module.name>dev.quorate.api</module.name>
    <forbidden.excluded>dev/quorate/logging/StandardErrorLogger.class</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><scope>provided</scope></dependency>
  </dependencies>

  <build>
    <testResources>
      <testResource><directory>src/test/resources</directory></testResource>
      <testResource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></testResource>
    </testResources>
    <plugins>
      <plugin><artifactId>maven-jar-plugin</artifactId><executions><execution><id>test-jar</id><goals><goal>test-jar</goal></goals></execution></executions></plugin>
      <plugin>
        <groupId>de.thetaphi</groupId><artifactId>forbiddenapis</artifactId>
        <executions>
          <execution>
            <id>calls-of-the-inside</id><phase>${checks.phase}</phase><goals><goal>check</goal></goals>
            <configuration>
              <signaturesFiles><signaturesFile>${checks}/forbidden-core.txt</signaturesFile></signaturesFiles>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Authors of storage engines need the contract tests, so -Dquick compiles the test jar. It runs no test. -->
      <id>contracts</id>
      <activation><property><name>quick</name><value>true</value></property></activation>
      <properties><maven.test.skip>false</maven.test.skip></properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-resources-plugin</artifactId>
            <executions><execution><id>default-testResources</id><phase>process-test-resources</phase></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions><execution><id>default-testCompile</id><phase>test-compile</phase></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
