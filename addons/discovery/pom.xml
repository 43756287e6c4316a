<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>quorate-discovery</artifactId>
  <name>Quorate discovery</name>
  <description>Finds the members of a new cluster through a discovery service or DNS.</description>

  <properties>
    <module.name>dev.quorate.discovery</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client-core</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId></dependency>
    <!-- The transport of the client. -->
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>
</project>
