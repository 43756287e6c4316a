<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-raft-spi</artifactId>
  <name>Quorate raft-spi</name>
  <description>Interfaces of the replicated log, the state machine and the peer transport.</description>

  <properties><module.name>dev.quorate.raft.spi</module.name></properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
  </dependencies>

  <build>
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
</project>
