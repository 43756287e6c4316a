<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-tests</artifactId>
  <name>Quorate tests</name>
  <description>Tests of the whole product, most of them against the built distribution, and the rules for all modules.</description>

  <properties>
    <test.slf4j.provider/>
    <module.name>dev.quorate.tests</module.name>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.source.skip>true</maven.source.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- The tests use the libraries of the distribution without declaring them -->
    <mdep.analyze.skip>true</mdep.analyze.skip>
    <!-- Most servers of the tests run for seconds. They would gain little from the optimizing compiler, or from compiling early. -->
    <failsafe.java.options>-XX:TieredStopAtLevel=1 -XX:Tier3InvocationThreshold=400 -XX:Tier3MinInvocationThreshold=200 -XX:Tier3CompileThreshold=4000</failsafe.java.options>
    <black-box.tags>any() | none()</black-box.tags> <!-- selects black-box tests, as test.tags selects the others -->
    <failsafe.timeout>3600</failsafe.timeout> <!-- timeout of the black-box tests in seconds; 0 for none -->
    <!-- The kill tests read the clock to kill at random times -->
    <forbidden.excluded>dev/quorate/tests/*/*KillIT*.class</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-dist</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-dist</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-postgres</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Class path of the tests, for dev/test/soak -->
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>class-path</id><phase>${class-path.phase}</phase><goals><goal>build-classpath</goal></goals>
            <configuration><outputFile>${project.build.directory}/classpath</outputFile></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- This module is built last, so its tests have both cores. -->
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <forkCount>2</forkCount>
          <systemPropertyVariables><quorate.fork>$${surefire.forkNumber}</quorate.fork></systemPropertyVariables> <!-- for FreePort -->
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <trimStackTrace>false</trimStackTrace>
          <forkedProcessTimeoutInSeconds>${failsafe.timeout}</forkedProcessTimeoutInSeconds>
          <properties><configurationParameters>${test.limits}</configurationParameters></properties>
          <runOrder>alphabetical</runOrder> <!-- the same classes run side by side on each machine -->
          <environmentVariables><QUORATE_JAVA_OPTS>${failsafe.java.options}</QUORATE_JAVA_OPTS></environmentVariables>
        </configuration>
        <executions>
          <execution>
            <id>side-by-side</id><phase>${black-box.phase}</phase><goals><goal>integration-test</goal></goals>
            <configuration>
              <groups>!alone &amp; (${black-box.tags})</groups>
              <forkCount>3</forkCount>
              <systemPropertyVariables><quorate.fork>$${surefire.forkNumber}</quorate.fork></systemPropertyVariables> <!-- for FreePort -->
            </configuration>
          </execution>
          <execution>
            <id>alone</id><phase>${black-box.phase}</phase><goals><goal>integration-test</goal><goal>verify</goal></goals> <!-- verify covers both executions -->
            <configuration><groups>alone &amp; (${black-box.tags})</groups></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
