<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>quorate-spring-boot-starter</artifactId>
  <name>Quorate Spring Boot starter</name>
  <description>The bean Quorate for Spring Boot 4, with imported configuration, health, metrics, locks and service discovery.</description>

  <properties>
    <test.slf4j.provider/>
    <module.name>dev.quorate.spring</module.name>
    <!-- Spring's classes carry annotations whose jars it does not bring. -->
    <compiler.lint.off>,-classfile</compiler.lint.off>
    <flyway.version>13.15.0</flyway.version>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client</artifactId><scope>runtime</scope></dependency>
    <!-- An application with a PostgreSQL database has the driver, and no other needs it. -->
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-postgres</artifactId><scope>runtime</scope>
      <exclusions><exclusion><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></exclusion></exclusions>
    </dependency>

    <!-- The application brings its own versions of these. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-sql</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>commons-logging</groupId><artifactId>commons-logging</artifactId><version>1.4.0</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><version>${spring-integration.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-commons</artifactId><version>${spring-cloud.version}</version><scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-core</artifactId><version>${shedlock.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-context</artifactId><version>${spring-cloud.version}</version><scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <!-- Without its annotations, javac warns about the health classes of Boot. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>2.23</version><scope>provided</scope></dependency>

    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-flyway</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-jdbc</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-web-server</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>7.1.0</version><scope>test</scope></dependency>
    <dependency><groupId>org.apache.tomcat</groupId><artifactId>tomcat-jdbc</artifactId><version>11.0.30</version><scope>test</scope></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-dbcp2</artifactId><version>2.14.0</version><scope>test</scope></dependency>
    <dependency><groupId>p6spy</groupId><artifactId>p6spy</artifactId><version>3.9.1</version><scope>test</scope></dependency>
    <dependency><groupId>net.ttddyy</groupId><artifactId>datasource-proxy</artifactId><version>1.11.1</version><scope>test</scope></dependency>
    <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-core</artifactId><version>${flyway.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-database-postgresql</artifactId><version>${flyway.version}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-postgres</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.security</groupId><artifactId>spring-security-crypto</artifactId><version>${spring-security.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>2.7</version><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-grpc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <configuration>
          <ignoredDependencies>
            <dependency>org.springframework*</dependency> <!-- Boot selects the jars of the framework -->
            <dependency>io.projectreactor:reactor-core</dependency> <!-- Spring Integration selects these two -->
            <dependency>org.reactivestreams:reactive-streams</dependency>
            <dependency>com.fasterxml.jackson.core:jackson-annotations</dependency>
            <dependency>dev.quorate:quorate-server</dependency> <!-- these are found at run time -->
            <dependency>dev.quorate:quorate-member</dependency>
            <dependency>dev.quorate:quorate-log-postgres</dependency>
            <dependency>dev.quorate:quorate-raft-spi</dependency>
            <dependency>com.zaxxer:HikariCP</dependency>
            <dependency>org.apache.tomcat:tomcat-jdbc</dependency>
            <dependency>org.flywaydb</dependency>
            <dependency>org.yaml:snakeyaml</dependency>
            <dependency>ch.qos.logback:logback-classic</dependency>
            <dependency>dev.quorate:quorate-security</dependency>
            <dependency>dev.quorate:quorate-transport-grpc</dependency>
          </ignoredDependencies>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
