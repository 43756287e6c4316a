<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.quorate</groupId>
  <artifactId>quorate-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Quorate</name>
  <description>etcd for the JVM: one library, one server, one command line.</description>

  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>core-api</module>
    <module>support/files</module>
    <module>library</module>
    <module>core-mvcc</module>
    <module>raft-spi</module>
    <module>member</module>
    <module>raft-impl</module>
    <module>log-shared</module>
    <module>log-postgres</module>
    <module>support/wire</module>
    <module>storage-h2</module>
    <module>storage-rocksdb</module>
    <module>storage-bbolt</module>
    <module>support/security</module>
    <module>addons/backup-s3</module>
    <module>server</module>
    <module>support/keys-v2</module>
    <module>migrate-v2</module>
    <module>support/transport-peer</module>
    <module>transport-grpc</module>
    <module>transport-vertx-http</module>
    <module>client</module>
    <module>ctl</module>
    <module>addons/discovery</module>
    <module>addons/tracing</module>
    <module>addons/proxy</module>
    <module>addons/shaded-client</module>
    <module>addons/shaded</module>
    <module>addons/junit</module>
    <module>addons/spring-boot-starter</module>
    <module>bom</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-11-01T00:00:00Z</project.build.outputTimestamp>

    <!-- Time limit of each test and life-cycle method without @Timeout. The thread dump names a test that ignores the interrupt.
         Autodetection loads SeedReport, which adds the seed to each failure, and CostReport. -->
    <test.timeout>10m</test.timeout>
    <test.limits>
      junit.jupiter.execution.timeout.default = ${test.timeout}
      junit.jupiter.execution.timeout.threaddump.enabled = true
      junit.jupiter.extensions.autodetection.enabled = true
    </test.limits>

    <surefire.timeout>900</surefire.timeout> <!-- seconds; fails a module whose tests hang, and is far above the duration of any module -->
    <!-- Without a provider, each warning that a test provokes would be printed. Modules that test their log leave this empty. -->
    <test.slf4j.provider>org.slf4j.helpers.NOP_FallbackServiceProvider</test.slf4j.provider>
    <!-- The fast tier, which the profile "full" extends. A phase of "none" leaves a step out. -->
    <test.excludedTags>slow</test.excludedTags>
    <test.tags></test.tags> <!-- -Pfull -Dtest.tags=slow leaves out the tests of the fast tier -->
    <black-box.phase>none</black-box.phase>
    <checks.phase>none</checks.phase>
    <assemble.phase>none</assemble.phase>
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile> <!-- target/*-reports/*-output.txt -->
    <apiguardian.version>1.1.2</apiguardian.version>
    <archunit.version>1.5.1</archunit.version>
    <assertj.version>3.27.7</assertj.version>
    <aws.version>2.61.10</aws.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <jose4j.version>0.9.7</jose4j.version>
    <errorprone.version>2.54.0</errorprone.version>
    <grpc.version>1.86.0</grpc.version>
    <h2.version>2.6.260</h2.version>
    <jackson.version>2.23.1</jackson.version> <!-- Vert.x requires Jackson 2 -->
    <jagged.version>1.0.0</jagged.version>
    <java-diff-utils.version>4.18</java-diff-utils.version>
    <jetcd.version>0.8.7</jetcd.version> <!-- 0.8.8 returns to Vert.x 4, and the tests have the server's Vert.x 5 on their class path -->
    <jimfs.version>1.3.2</jimfs.version>
    <jline.version>4.7.1</jline.version>
    <jmh.version>1.37</jmh.version>
    <jspecify.version>1.0.1</jspecify.version>
    <junit.version>6.1.3</junit.version>
    <logback.version>1.6.10</logback.version>
    <micrometer.version>1.18.1</micrometer.version>
    <netty.version>4.2.22.Final</netty.version>
    <nullaway.version>0.14.4</nullaway.version>
    <opentelemetry.version>1.68.0</opentelemetry.version> <!-- 1.69 lacks the sender for grpc-java -->
    <picocli.version>4.7.7</picocli.version>
    <postgresql.version>42.7.15</postgresql.version>
    <checker-qual.version>4.5.0</checker-qual.version>
    <prometheus.version>1.10.0</prometheus.version>
    <protobuf.version>4.37.1</protobuf.version>
    <!-- Code from a later protoc stops on each older runtime, which an application may select. This one's runs on 3.25 and on 4. -->
    <protoc.version>3.25.9</protoc.version>
    <rocksdb.version>11.13.2</rocksdb.version> <!-- 11.14.0 frees no space when a view closes after a defragmentation -->
    <slf4j.version>2.0.20</slf4j.version>
    <snakeyaml-engine.version>3.2</snakeyaml-engine.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-cloud.version>5.1.1</spring-cloud.version>
    <shedlock.version>7.12.0</shedlock.version> <!-- 7.13.0 lacks shedlock-spring, which dev/test/spring needs -->
    <spring-security.version>7.2.1</spring-security.version>
    <spring-integration.version>7.2.1</spring-integration.version>
    <vertx.version>5.2.5</vertx.version>

    <javadoc.strict>true</javadoc.strict> <!-- whether a warning of javadoc is an error -->
    <!-- Set this to -Xlint:-options to see all warnings of a module at once. -->
    <compiler.werror>-Werror</compiler.werror>
    <argLine>-XX:+UseSerialGC -XX:TieredStopAtLevel=1 ${test.jvm.access}</argLine> <!-- for the JVMs of tests, which run for seconds -->
    <!-- RocksDB, bbolt's file lock and Netty call native code, and Netty uses sun.misc.Unsafe. -->
    <test.jvm.access>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</test.jvm.access>
    <!-- Further lint checks to disable, such as ",-classfile". A module that sets this states the reason. -->
    <compiler.lint.off></compiler.lint.off>
    <!-- Directory with the configuration of the static checks. -->
    <checks>${maven.multiModuleProjectDirectory}/checks</checks>
    <!-- Classes that are exempt from the check for forbidden calls. A module that sets this states the reason. -->
    <forbidden.excluded>none</forbidden.excluded>
    <!-- Mutation tests of the profile "mutation". A module enables them by overriding mutation.skip. -->
    <mutation.skip>true</mutation.skip>
    <mutation.classes>dev.quorate.*</mutation.classes>
    <!-- Phase in which a module writes its class path to a file, for the programs in dev. -->
    <class-path.phase>package</class-path.phase>
    <!-- Folder of compiled classes in target. The profile "quick" has its own, so that a full build compiles and checks all classes. -->
    <classes.folder>classes</classes.folder>
  </properties>

  <!-- All come from Maven Central. .mvn/maven.config keeps Maven from asking each repository that their POMs name for its prefixes. -->
  <dependencyManagement>
    <dependencies>
      <!-- Transitive dependencies for which grpc-java, Vert.x and jetcd request different versions. -->
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.15.0</version></dependency>
      <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>2.54.0</version></dependency>
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version></dependency>
      <dependency><groupId>com.google.j2objc</groupId><artifactId>j2objc-annotations</artifactId><version>3.1</version></dependency>

      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-bom</artifactId><version>${grpc.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-bom</artifactId><version>${opentelemetry.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>${vertx.version}</version></dependency>
      <!-- The console. checks/console/package.json names these versions too, for npm audit. -->
      <dependency><groupId>org.webjars.npm</groupId><artifactId>diff</artifactId><version>8.0.4</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>js-yaml</artifactId><version>4.3.3</version><exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>prismjs</artifactId><version>1.30.0</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>1.6.30</version></dependency>

      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-files</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-mvcc</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-impl</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-impl</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-wire</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-h2</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-rocksdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-shared</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId><version>${project.version}</version></dependency>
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
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-postgres</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-proxy</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-shaded</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-dist</artifactId><version>${project.version}</version></dependency>

      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId><version>${apiguardian.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-core</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${protobuf.version}</version></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java-util</artifactId><version>${protobuf.version}</version></dependency>
      <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId><version>${h2.version}</version></dependency>
      <dependency><groupId>org.bitbucket.b_c</groupId><artifactId>jose4j</artifactId><version>${jose4j.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version><scope>test</scope></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${rocksdb.version}</version></dependency>
      <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${postgresql.version}</version>
        <exclusions><exclusion><groupId>org.checkerframework</groupId><artifactId>checker-qual</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>io.github.java-diff-utils</groupId><artifactId>java-diff-utils</artifactId><version>${java-diff-utils.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline-reader</artifactId><version>${jline.version}</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline-terminal</artifactId><version>${jline.version}</version></dependency>
      <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><version>${snakeyaml-engine.version}</version></dependency>
      <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId><version>${jackson.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-core</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-model</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-instrumentation-jvm</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId><version>${jetcd.version}</version></dependency>
      <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><version>${jimfs.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency>
        <groupId>org.apache.curator</groupId><artifactId>curator-recipes</artifactId><version>5.9.0</version>
        <exclusions><exclusion><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>3.10.0</version>
        <exclusions>
          <exclusion><groupId>ch.qos.logback</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <!-- In a build that ends before the phase package, storage-h2 does not yet contain its copy. -->
    <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <outputDirectory>${project.build.directory}/${classes.folder}</outputDirectory>
    <testOutputDirectory>${project.build.directory}/test-${classes.folder}</testOutputDirectory>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <!-- .mvn/maven.config turns hard links off: a later build rewrites its jars in place, and would change the installed ones. -->
        <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin>
          <artifactId>maven-failsafe-plugin</artifactId><version>3.7.0</version>
          <configuration>
            <!-- Failsafe adds to an existing summary, so with a fixed name one failure would fail all later builds. -->
            <summaryFile>${project.build.directory}/failsafe-reports/summary-${session.startTime.time}.xml</summaryFile>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
          <executions>
            <execution>
              <id>default-jar</id>
              <configuration>
                <archive>
                  <manifestEntries>
                    <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
                    <Implementation-Version>${build.version}</Implementation-Version>
                  </manifestEntries>
                </archive>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin>
          <!-- The copied dependencies are optional, so that no dependent gets them, in this build too. -->
          <artifactId>maven-shade-plugin</artifactId><version>3.6.2</version>
          <configuration><createDependencyReducedPom>false</createDependencyReducedPom></configuration>
        </plugin>
        <plugin>
          <artifactId>maven-javadoc-plugin</artifactId><version>3.12.0</version>
          <configuration>
            <doclint>all,-missing</doclint>
            <failOnWarnings>${javadoc.strict}</failOnWarnings>
            <quiet>true</quiet>
            <detectOfflineLinks>false</detectOfflineLinks> <!-- the modules have no web site -->
            <legacyMode>true</legacyMode> <!-- uses the class path; not all dependencies work on the module path -->
            <additionalJOptions><option>-J-XX:TieredStopAtLevel=1</option><option>-J-XX:+UseSerialGC</option></additionalJOptions>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version>
          <configuration>
            <groups>${test.tags}</groups>
            <excludedGroups>${test.excludedTags}</excludedGroups>
            <trimStackTrace>false</trimStackTrace>
            <useModulePath>false</useModulePath>
            <systemPropertyVariables><slf4j.provider>${test.slf4j.provider}</slf4j.provider></systemPropertyVariables>
            <properties><configurationParameters>${test.limits}</configurationParameters></properties>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.pitest</groupId><artifactId>pitest-maven</artifactId><version>1.30.2</version>
          <dependencies><dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency></dependencies>
          <configuration>
            <skip>${mutation.skip}</skip>
            <targetClasses>${mutation.classes}</targetClasses>
            <timestampedReports>false</timestampedReports>
          </configuration>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId><version>5.1.14</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <!-- bsh-property is deprecated, but its successor gives a script no access to the session, which both scripts need.
             The files in .mvn silence its two warnings per module; maven.config names this version. -->
        <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId><version>3.9.1</version>
        <executions>
          <execution>
            <id>scripts</id><phase>initialize</phase><goals><goal>bsh-property</goal></goals>
            <configuration>
              <source>
                source(session.getRequest().getMultiModuleProjectDirectory() + "/.mvn/build-version.bsh");
                source(session.getRequest().getMultiModuleProjectDirectory() + "/.mvn/reactor.bsh");
              </source>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version>
        <configuration>
          <showWarnings>true</showWarnings>
          <useModulePath>false</useModulePath> <!-- for tests only: the test jars share packages with the main code -->
          <compilerArgs>
            <!-- module: a qualified export names modules that are built later. exports: OfferedApiTest checks this for the offered types. -->
            <arg>-Xlint:all,-processing,-requires-automatic,-path,-module,-exports${compiler.lint.off}</arg>
            <arg>${compiler.werror}</arg>
            <arg>-parameters</arg>
            <arg>-XDstringConcat=inline</arg> <!-- the class-data archive cannot hold the code that a JVM generates for indy concatenation -->
          </compilerArgs>
        </configuration>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-Xdoclint:all,-missing</arg> <!-- Checkstyle requires the Javadoc of public types -->
                <arg>-Xdoclint/package:-dev.quorate.wire.*</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Not the enforcer, which itself fails on the Maven of Debian and Ubuntu, and then names the wrong version. -->
        <artifactId>maven-antrun-plugin</artifactId><version>3.2.0</version><inherited>false</inherited>
        <executions>
          <execution>
            <id>tools</id><phase>validate</phase><goals><goal>run</goal></goals>
            <configuration>
              <target>
                <fail message="Quorate needs JDK 25 or later, but Maven runs on ${java.version}; set JAVA_HOME to a newer JDK.">
                  <condition><not><javaversion atleast="25"/></not></condition>
                </fail>
                <fail message="Quorate needs Maven 3.10 or later, but this is ${maven.version}; use ./mvnw in place of mvn.">
                  <condition><matches string="${maven.version}" pattern="^3\.\d\."/></condition>
                </fail>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId><version>3.8.0</version>
        <executions>
          <execution>
            <id>environment</id><goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <!-- For a build that leaves out the root, and with it the execution "tools". -->
                <requireJavaVersion><version>[25,)</version></requireJavaVersion>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
                <banDuplicatePomDependencyVersions/>
                <dependencyConvergence/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- An IDE shows the Javadoc from these jars. The build of ./quorated ends before this phase. -->
        <artifactId>maven-source-plugin</artifactId><version>3.5.0</version>
        <!-- With LICENSE as a resource, it would walk the target folders of all modules, and fail when another build deletes a file there. -->
        <configuration><excludeResources>true</excludeResources><forceCreation>true</forceCreation></configuration>
        <executions><execution><id>sources</id><phase>verify</phase><goals><goal>jar-no-fork</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <artifactId>maven-checkstyle-plugin</artifactId><version>3.6.0</version>
        <dependencies><dependency><groupId>com.puppycrawl.tools</groupId><artifactId>checkstyle</artifactId><version>14.6.0</version></dependency></dependencies>
        <configuration>
          <configLocation>${checks}/checkstyle.xml</configLocation>
          <sourceDirectories>${project.build.sourceDirectory}</sourceDirectories>
          <excludes>module-info.java</excludes> <!-- Checkstyle cannot parse it -->
          <includeTestSourceDirectory>true</includeTestSourceDirectory>
          <includeResources>false</includeResources> <!-- with LICENSE as a resource, it would read the target folders of all modules -->
          <consoleOutput>true</consoleOutput>
        </configuration>
        <executions><execution><id>structure</id><phase>${checks.phase}</phase><goals><goal>check</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>de.thetaphi</groupId><artifactId>forbiddenapis</artifactId><version>3.11</version>
        <configuration>
          <excludes>${forbidden.excluded}</excludes>
        </configuration>
        <executions>
          <execution>
            <id>calls</id><phase>${checks.phase}</phase><goals><goal>check</goal></goals>
            <configuration>
              <bundledSignatures>
                <bundledSignature>jdk-unsafe</bundledSignature>
                <bundledSignature>jdk-deprecated</bundledSignature>
                <bundledSignature>jdk-system-out</bundledSignature>
              </bundledSignatures>
              <signaturesFiles><signaturesFile>${checks}/forbidden.txt</signaturesFile></signaturesFiles>
            </configuration>
          </execution>
          <execution>
            <id>calls-of-tests</id><phase>${checks.phase}</phase><goals><goal>testCheck</goal></goals>
            <configuration>
              <signaturesFiles><signaturesFile>${checks}/forbidden-tests.txt</signaturesFile></signaturesFiles>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>declared</id><phase>${checks.phase}</phase><goals><goal>analyze-only</goal></goals>
            <configuration>
              <failOnWarning>true</failOnWarning>
              <!-- No class refers to runtime dependencies. -->
              <ignoreUnusedRuntime>true</ignoreUnusedRuntime>
              <!-- Test dependencies of all modules. JUnit is declared by its aggregate artifact. -->
              <ignoredUnusedDeclaredDependencies>
                <dependency>org.checkerframework:checker-qual</dependency>
                <dependency>com.h2database:h2-mvstore</dependency>
                <dependency>org.assertj:assertj-core</dependency>
                <dependency>org.bouncycastle:bcpkix-jdk18on</dependency> <!-- for the test jar of quorate-security -->
                <dependency>org.junit.jupiter:junit-jupiter</dependency>
                <dependency>io.netty:netty-tcnative-boringssl-static</dependency> <!-- a native library -->
              </ignoredUnusedDeclaredDependencies>
              <ignoredUsedUndeclaredDependencies>
                <dependency>org.junit.jupiter:junit-jupiter-api</dependency>
                <dependency>org.junit.jupiter:junit-jupiter-params</dependency>
                <dependency>org.opentest4j:opentest4j</dependency>
              </ignoredUsedUndeclaredDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
        <configuration>
          <java>
            <includes><include>src/*/java/**/*.java</include></includes>
            <palantirJavaFormat><version>2.103.0</version><formatJavadoc>true</formatJavadoc></palantirJavaFormat>
            <removeUnusedImports/>
            <forbidWildcardImports/>
            <licenseHeader><content>/* SPDX-License-Identifier: Apache-2.0 */</content></licenseHeader>
          </java>
        </configuration>
        <executions><execution><id>format</id><phase>${checks.phase}</phase><goals><goal>check</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The modules that no application depends on. They are neither installed nor published, and -Dquick leaves them out. -->
      <id>unpublished</id>
      <activation><property><name>quick</name><value>!true</value></property></activation>
      <modules>
        <module>dist</module>
        <module>tests</module>
        <module>dev/measure/bench</module>
      </modules>
    </profile>
    <profile>
      <!-- Adds the static checks, the distribution, the slow tests and the black-box tests (*IT). -->
      <id>full</id>
      <modules><module>checks</module></modules>
      <properties>
        <test.excludedTags></test.excludedTags>
        <black-box.phase>integration-test</black-box.phase>
        <checks.phase>verify</checks.phase>
        <assemble.phase>package</assemble.phase>
      </properties>
    </profile>
    <profile>
      <!-- A test that -Dtest names runs, also if it is slow. -->
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <test.excludedTags></test.excludedTags>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
      </properties>
    </profile>
    <profile>
      <!-- The same for the tests that -Dgroups selects by their tag. -->
      <id>named-tags</id>
      <activation><property><name>groups</name></property></activation>
      <properties>
        <test.excludedTags></test.excludedTags>
      </properties>
    </profile>
    <profile>
      <!-- A black-box test that -Dit.test names runs, on the distribution. -->
      <id>named-black-box-tests</id>
      <activation><property><name>it.test</name></property></activation>
      <properties>
        <black-box.phase>integration-test</black-box.phase>
        <assemble.phase>package</assemble.phase>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
      </properties>
    </profile>
    <profile>
      <!-- Builds everything, with the distribution and the test jars. Failsafe itself ignores -DskipTests. -->
      <id>no-tests</id>
      <activation><property><name>skipTests</name><value>true</value></property></activation>
      <properties>
        <black-box.phase>none</black-box.phase>
        <assemble.phase>package</assemble.phase>
      </properties>
    </profile>
    <profile>
      <!-- Builds without tests and static checks. mvn -Dquick install gives the libraries and the contract tests of core-api.
           mvn -Dquick=dist -pl dist -am package gives the distribution; the script quorated does this, with -Darchives=later.
           Goals that resolve test dependencies must not run, because test jars are not built. -->
      <id>quick</id>
      <activation><property><name>quick</name></property></activation>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <assemble.phase>package</assemble.phase>
        <class-path.phase>none</class-path.phase>
        <classes.folder>quick-classes</classes.folder>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>false</showWarnings>
              <proc>none</proc>
              <compilerArgs combine.self="override"><arg>-parameters</arg><arg>-XDstringConcat=inline</arg></compilerArgs>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration><compilerArgs combine.self="override"><arg>-parameters</arg><arg>-XDstringConcat=inline</arg></compilerArgs></configuration>
              </execution>
              <execution><id>default-testCompile</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-resources-plugin</artifactId>
            <executions><execution><id>default-testResources</id><phase>none</phase></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions><execution><id>default-test</id><phase>none</phase></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions><execution><id>environment</id><phase>none</phase></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Records the coverage of each module in target/jacoco.exec; dev/test/coverage merges them into one report. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId><artifactId>jacoco-maven-plugin</artifactId><version>0.8.16</version>
            <executions>
              <execution><id>watch</id><goals><goal>prepare-agent</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Takes hours. Writes the report to target/pit-reports. -->
      <id>mutation</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId><artifactId>pitest-maven</artifactId>
            <executions><execution><id>mutate</id><phase>verify</phase><goals><goal>mutationCoverage</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Adds the jars with Javadoc. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions><execution><id>javadoc</id><goals><goal>jar</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
