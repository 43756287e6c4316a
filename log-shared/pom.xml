<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-log-shared</artifactId>
  <name>Quorate log-shared</name>
  <description>Consensus on a log that all members share in one database: the fold of its rows, and the protocol of the members.</description>

  <properties><module.name>dev.quorate.log.shared</module.name></properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-files</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-mvcc</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>
</project>
