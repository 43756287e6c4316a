<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>quorate-wire</artifactId>
  <name>Quorate wire</name>
  <description>etcd's protocol buffers as generated classes, and the table of the RPCs of the v3 API.</description>

  <properties>
    <module.name>dev.quorate.wire</module.name>
    <compiler.lint.off>,-deprecation</compiler.lint.off>
    <!-- The tests of hostile bytes cause many exceptions, whose stack traces would take most of their time -->
    <argLine>-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:MaxJavaStackTraceDepth=16 ${test.jvm.access}</argLine>
    <!-- Generated code -->
    <forbidden.excluded>dev/quorate/wire/*pb/**,dev/quorate/wire/peer/**</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-mvcc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-impl</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource><directory>src/main/proto</directory></resource>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protoc.version}</protoc>
          <sourceDirectories><sourceDirectory>src/main/proto</sourceDirectory></sourceDirectories>
        </configuration>
        <executions>
          <execution><id>messages</id><goals><goal>generate</goal></goals></execution>
          <execution>
            <!-- Only a test reads this descriptor, to compare the files with the server's own encoding. -->
            <id>server</id><goals><goal>generate-test</goal></goals>
            <configuration>
              <sourceDirectories combine.self="override">
                <sourceDirectory>../../server/src/main/proto</sourceDirectory>
              </sourceDirectories>
              <javaEnabled>false</javaEnabled>
              <incrementalCompilation>false</incrementalCompilation> <!-- a descriptor needs all files -->
              <outputDescriptorFile>${project.build.directory}/server.desc</outputDescriptorFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The protobuf plugin resolves all dependencies, but the quick build makes no test jars. -->
      <id>tests</id>
      <activation><property><name>!quick</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
