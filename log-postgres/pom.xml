<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-log-postgres</artifactId>
  <name>Quorate log in PostgreSQL</name>
  <description>Keeps the log of a store in a PostgreSQL database, in place of Raft.</description>

  <properties><module.name>dev.quorate.log.postgres</module.name></properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>
    <!-- Saves a snapshot if the tables are lost. Adding it then takes a restart, which loses the last copy. -->
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId><scope>runtime</scope></dependency>
    <!-- Without the driver's annotations, the compiler warns. -->
    <dependency><groupId>org.checkerframework</groupId><artifactId>checker-qual</artifactId><version>${checker-qual.version}</version><scope>provided</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-jar-plugin</artifactId><executions><execution><id>test-jar</id><goals><goal>test-jar</goal></goals></execution></executions></plugin>
      <plugin><artifactId>maven-dependency-plugin</artifactId>
        <!-- The tests find it at run time. -->
        <configuration><ignoredDependencies><dependency>dev.quorate:quorate-security</dependency><dependency>dev.quorate:quorate-core-api:test-jar</dependency></ignoredDependencies></configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The goal that makes the test jar resolves all dependencies, but the quick build makes no test jars. -->
      <id>tests</id>
      <activation><property><name>!quick</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency> <!-- for its JUnit extensions -->
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
