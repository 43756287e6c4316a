<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-library</artifactId>
  <name>Quorate library</name>
  <description>One small API for a store that is embedded or remote, with locks, leadership, registration and watches.</description>

  <properties>
    <module.name>dev.quorate.library</module.name>
    <!-- The timer reads the clock, and WorkLog prints to standard error if the logging is broken. -->
    <forbidden.excluded>dev/quorate/recipe/SystemScheduler.class,dev/quorate/recipe/WorkLog.class</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory><filtering>true</filtering></resource>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
  </build>
</project>
