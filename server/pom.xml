<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-server</artifactId>
  <name>Quorate server</name>
  <description>Starts a member on Raft or a database, with its data directory and its features, embedded or in a process.</description>

  <properties>
    <module.name>dev.quorate.server</module.name>
    <!-- StartupWait writes to stderr while logging is off. -->
    <forbidden.excluded>dev/quorate/server/embed/StartupWait.class</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-files</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-mvcc</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-impl</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-shared</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- Only for programs that read a configuration file. -->
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><scope>runtime</scope><optional>true</optional></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-h2</artifactId><scope>runtime</scope></dependency>
    <!-- The simulation runs the remote client. -->
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-backup-s3</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-impl</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Class path of the dependencies, for dev/test/simulate and dev/test/plant, which also compiles member -->
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>class-path</id><phase>${class-path.phase}</phase><goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope><excludeGroupIds>dev.quorate</excludeGroupIds>
              <outputFile>${project.build.directory}/classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
