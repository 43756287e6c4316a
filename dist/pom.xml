<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-dist</artifactId>
  <name>Quorate dist</name>
  <description>The process quorated, the assembly of all programs, and the black-box tests that run against it.</description>

  <properties>
    <module.name>dev.quorate.dist</module.name>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.source.skip>true</maven.source.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <failsafe.forks>2</failsafe.forks>
    <!-- Most servers of the tests run for seconds, and would gain little from the optimizing compiler. -->
    <failsafe.java.options>-XX:TieredStopAtLevel=1</failsafe.java.options>
    <failsafe.timeout>3600</failsafe.timeout> <!-- timeout of the black-box tests in seconds; 0 for none -->
    <!-- Main uses the standard streams; the kill tests read the clock to kill at random times -->
    <forbidden.excluded>dev/quorate/dist/Main.class,dev/quorate/dist/*/*KillIT*.class</forbidden.excluded>
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client</artifactId>
      <exclusions>
        <exclusion><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-files</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-proxy</artifactId></dependency>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-h2</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-rocksdb</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-grpc</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-vertx-http</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-ctl</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-discovery</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory><filtering>true</filtering><includes><include>**/build.properties</include></includes></resource>
      <resource><directory>src/main/resources</directory><excludes><exclude>**/build.properties</exclude></excludes></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id><phase>prepare-package</phase><goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/libraries</outputDirectory>
              <useBaseVersion>true</useBaseVersion>
            </configuration>
          </execution>
          <execution>
            <id>class-path</id><phase>prepare-package</phase><goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/class-path.txt</outputFile>
            </configuration>
          </execution>
          <execution>
            <id>declared</id>
            <configuration>
              <!-- Tests use the server's own libraries. Declaring them with test scope would remove them from the distribution -->
              <ignoredUsedUndeclaredDependencies>
                <dependency>com.fasterxml.jackson.core:*</dependency>
                <dependency>com.google.guava:*</dependency>
                <dependency>com.google.protobuf:*</dependency>
                <dependency>dev.quorate:*</dependency>
                <dependency>io.etcd:*</dependency>
                <dependency>io.grpc:*</dependency>
                <dependency>io.netty:*</dependency>
                <dependency>org.bouncycastle:*</dependency>
                <dependency>org.junit.jupiter:*</dependency>
              </ignoredUsedUndeclaredDependencies>
              <ignoredNonTestScopedDependencies>
                <dependency>com.fasterxml.jackson.core:*</dependency>
                <dependency>com.google.guava:*</dependency>
                <dependency>com.google.protobuf:*</dependency>
                <dependency>dev.quorate:*</dependency>
                <dependency>io.etcd:*</dependency>
                <dependency>io.grpc:*</dependency>
                <dependency>io.netty:*</dependency>
                <dependency>org.bouncycastle:*</dependency>
                <dependency>org.junit.jupiter:*</dependency>
              </ignoredNonTestScopedDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId><version>3.6.1</version>
        <configuration>
          <trimStackTrace>false</trimStackTrace>
          <forkedProcessTimeoutInSeconds>${failsafe.timeout}</forkedProcessTimeoutInSeconds>
          <properties><configurationParameters>${test.limits}</configurationParameters></properties>
          <forkCount>${failsafe.forks}</forkCount>
          <environmentVariables><QUORATE_JAVA_OPTS>${failsafe.java.options}</QUORATE_JAVA_OPTS></environmentVariables>
        </configuration>
        <executions><execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.5.0</version>
        <executions>
          <execution>
            <id>assemble</id><phase>package</phase><goals><goal>exec</goal></goals>
            <configuration>
              <executable>bash</executable>
              <arguments>
                <argument>${project.basedir}/src/main/launch/assemble</argument>
                <argument>${project.build.directory}</argument>
                <argument>${project.build.finalName}.jar</argument>
                <argument>${project.version}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Failsafe itself ignores -DskipTests. -->
      <id>no-tests</id>
      <activation><property><name>skipTests</name><value>true</value></property></activation>
      <properties><skipITs>true</skipITs></properties>
    </profile>
    <profile>
      <!-- Comparisons with real etcd depend on time, so they run one after the other, and with the options of the launchers. -->
      <id>comparisons</id>
      <activation><property><name>env.QUORATE_TEST_ETCD</name></property></activation>
      <properties><failsafe.forks>1</failsafe.forks><failsafe.java.options></failsafe.java.options></properties>
    </profile>
    <profile>
      <!-- The goal that assembles the distribution resolves all dependencies, but the quick build makes no test jars. -->
      <id>tests</id>
      <activation><property><name>!quick</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-snapshot-bbolt</artifactId><scope>test</scope></dependency>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
