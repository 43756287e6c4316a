<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-member</artifactId>
  <name>Quorate member</name>
  <description>A member on any log: its settings, services, access control, replication and applier.</description>

  <properties>
    <module.name>dev.quorate.member</module.name>
    <!-- SystemClock is the only class that reads the system clock. -->
    <forbidden.excluded>dev/quorate/member/runtime/SystemClock.class</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-files</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-mvcc</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- Only for programs that read a configuration file. -->
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><optional>true</optional></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory><filtering>true</filtering></resource>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
    <plugins>
      <plugin><artifactId>maven-jar-plugin</artifactId><executions><execution><id>test-jar</id><goals><goal>test-jar</goal></goals></execution></executions></plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The goal that makes the test jar resolves all dependencies, but the quick build makes no test jars. -->
      <id>tests</id>
      <activation><property><name>!quick</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
