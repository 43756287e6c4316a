<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.quorate</groupId>
  <artifactId>quorate-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Quorate bom</name>
  <description>Bill of materials: the versions of Quorate's modules.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-files</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-mvcc</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-impl</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-wire</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-h2</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-rocksdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-shared</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-keys-v2</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-migrate-v2</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-peer</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-grpc</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-vertx-http</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-ctl</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-junit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-discovery</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-tracing</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-backup-s3</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-postgres</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-proxy</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-shaded</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>
  <build>
    <plugins>
      <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
      <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
    </plugins>
  </build>
</project>
