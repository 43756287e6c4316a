<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>quorate-shaded</artifactId>
  <name>Quorate shaded</name>
  <description>A member with all its ports, and with private copies of gRPC, Netty, protobuf and Vert.x.</description>
  <licenses>
    <license><name>Apache-2.0</name><url>https://www.apache.org/licenses/LICENSE-2.0.txt</url></license>
    <license><name>MIT</name><url>https://opensource.org/license/mit</url><comments>For copied code; see META-INF/NOTICE.</comments></license>
    <license><name>BSD-3-Clause</name><url>https://opensource.org/license/bsd-3-clause</url><comments>For copied code; see META-INF/NOTICE.</comments></license>
  </licenses>

  <properties>
    <module.name>dev.quorate.shaded</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-keys-v2</artifactId><scope>runtime</scope></dependency>
    <!-- Copied into the jar. Optional, so that no dependent gets them, in this build too. -->
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-grpc</artifactId><scope>runtime</scope><optional>true</optional></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-vertx-http</artifactId><scope>runtime</scope><optional>true</optional></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration><forceCreation>true</forceCreation></configuration> <!-- or a second build would shade the shaded jar -->
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>declared</id>
            <configuration><skip>true</skip></configuration> <!-- the dependencies serve the copied classes and the application -->
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <id>relocate</id><goals><goal>shade</goal></goals>
            <configuration>
              <artifactSet>
                <includes>
                  <include>dev.quorate:quorate-transport-grpc</include>
                  <include>dev.quorate:quorate-transport-peer</include>
                  <include>dev.quorate:quorate-transport-vertx-http</include>
                  <include>dev.quorate:quorate-wire</include>
                  <include>com.fasterxml.jackson.core:*</include>
                  <include>com.google.api.grpc:*</include>
                  <include>com.google.code.gson:*</include>
                  <include>com.google.guava:*</include>
                  <include>com.google.protobuf:*</include>
                  <include>io.grpc:*</include>
                  <include>io.netty:*</include>
                  <include>io.perfmark:*</include>
                  <include>io.prometheus:*</include>
                  <include>io.vertx:*</include>
                </includes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <!-- These describe the original jars, and would mislead the application's own copies and tools. -->
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude> <!-- the transformer still copies the manifest of this module -->
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>META-INF/maven/**/pom.xml</exclude>
                    <exclude>**/*.proto</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.google.api.grpc:proto-google-common-protos</artifact>
                  <includes><include>com/google/rpc/*</include></includes> <!-- the part that gRPC uses -->
                </filter>
                <!-- These have the Apache License 2.0, whose text this module already has under the same name. -->
                <filter><artifact>com.fasterxml.jackson.core:*</artifact><excludes><exclude>META-INF/LICENSE</exclude></excludes></filter>
                <filter><artifact>com.google.guava:*</artifact><excludes><exclude>META-INF/LICENSE</exclude></excludes></filter>
                <filter><artifact>dev.quorate:quorate-transport-*</artifact><excludes><exclude>META-INF/LICENSE</exclude></excludes></filter>
                <filter><artifact>dev.quorate:quorate-wire</artifact><excludes><exclude>META-INF/LICENSE</exclude></excludes></filter>
                <filter><artifact>io.prometheus:*</artifact><excludes><exclude>META-INF/LICENSE</exclude></excludes></filter>
                <!-- The jar for x86-64 has the same Maven descriptor. -->
                <filter><artifact>io.netty:netty-transport-native-epoll:jar:linux-aarch_64</artifact><excludes><exclude>META-INF/maven/**</exclude></excludes></filter>
              </filters>
              <relocations>
                <relocation><pattern>dev.quorate.transport.grpc</pattern><shadedPattern>dev.quorate.shaded.transport.grpc</shadedPattern></relocation>
                <relocation><pattern>dev.quorate.transport.http</pattern><shadedPattern>dev.quorate.shaded.transport.http</shadedPattern></relocation>
                <relocation><pattern>dev.quorate.transport.peer</pattern><shadedPattern>dev.quorate.shaded.transport.peer</shadedPattern></relocation>
                <relocation><pattern>dev.quorate.wire</pattern><shadedPattern>dev.quorate.shaded.wire</shadedPattern></relocation>
                <relocation><pattern>com.fasterxml</pattern><shadedPattern>dev.quorate.shaded.com.fasterxml</shadedPattern></relocation>
                <relocation><pattern>com.google</pattern><shadedPattern>dev.quorate.shaded.com.google</shadedPattern></relocation>
                <relocation><pattern>io.grpc</pattern><shadedPattern>dev.quorate.shaded.io.grpc</shadedPattern></relocation>
                <relocation><pattern>io.netty</pattern><shadedPattern>dev.quorate.shaded.io.netty</shadedPattern></relocation>
                <relocation><pattern>io.perfmark</pattern><shadedPattern>dev.quorate.shaded.io.perfmark</shadedPattern></relocation>
                <relocation><pattern>io.prometheus</pattern><shadedPattern>dev.quorate.shaded.io.prometheus</shadedPattern></relocation>
                <relocation><pattern>io.vertx</pattern><shadedPattern>dev.quorate.shaded.io.vertx</shadedPattern></relocation>
                <relocation><pattern>META-INF/vertx/</pattern><shadedPattern>META-INF/quorate-shaded/vertx/</shadedPattern></relocation>
                <!-- Netty derives the name of a native library from the prefix of its package. -->
                <relocation><pattern>META-INF/native/libnetty</pattern><shadedPattern>META-INF/native/libdev_quorate_shaded_netty</shadedPattern></relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer"><resource>META-INF/NOTICE</resource></transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The tests need the packaged jar, and test jars that the quick build does not make. -->
      <id>tests</id>
      <activation><property><name>!quick</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client</artifactId><scope>test</scope></dependency>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><type>test-jar</type><scope>test</scope></dependency>
        <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
        <!-- For ClientCertificatesIT. Excludes the native libraries for other systems -->
        <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-x86_64</classifier><scope>test</scope><exclusions><exclusion><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId></exclusion></exclusions></dependency>
        <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><classifier>linux-aarch_64</classifier><scope>test</scope><exclusions><exclusion><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId></exclusion></exclusions></dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <trimStackTrace>false</trimStackTrace>
              <useModulePath>false</useModulePath>
              <forkedProcessTimeoutInSeconds>900</forkedProcessTimeoutInSeconds>
              <properties><configurationParameters>${test.limits}</configurationParameters></properties>
            </configuration>
            <executions><execution><phase>${black-box.phase}</phase><goals><goal>integration-test</goal><goal>verify</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- javadoc refuses a module without classes of its own. -->
      <id>release</id>
      <properties><maven.javadoc.skip>true</maven.javadoc.skip></properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc</id><goals><goal>jar</goal></goals>
                <configuration><classifier>javadoc</classifier><classesDirectory>src/main/javadoc</classesDirectory></configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
