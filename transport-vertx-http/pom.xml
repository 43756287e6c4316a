<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-transport-vertx-http</artifactId>
  <name>Quorate transport-vertx-http</name>
  <description>HTTP on the client port, metrics, the console, and the peer protocol of etcd.</description>

  <properties>
    <module.name>dev.quorate.transport.http</module.name>
    <!-- Classes of Vert.x have annotations that are not on the class path -->
    <compiler.lint.off>,-classfile</compiler.lint.off>
    <webjars>${project.build.directory}/webjars</webjars> <!-- the files that the console takes from them -->
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-peer</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-keys-v2</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-wire</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId>
      <!-- Its POM adds Jackson 3 beside Jackson 2, depending on the JDK of the build. -->
      <exclusions><exclusion><groupId>tools.jackson.core</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-buffer</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-common</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-base</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http2</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <!-- Without epoll, Vert.x ignores the times of TCP keep-alive and the timeout for unacknowledged data. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-aarch_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-instrumentation-jvm</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-model</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-raft-spi</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource><directory>${webjars}</directory><targetPath>dev/quorate/transport/http/console</targetPath></resource>
      <resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <!-- A file of an earlier build would hide that a new WebJar lacks it. -->
            <id>console</id><phase>initialize</phase><goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets><fileset><directory>${webjars}</directory></fileset></filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>environment</id>
            <configuration>
              <rules>
                <bannedDependencies>
                  <excludes><exclude>tools.jackson.core</exclude></excludes>
                  <message>The shipped libraries must not depend on the JDK that builds them.</message>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
          <execution>
            <!-- The unpacking ignores a pattern that matches no file. -->
            <id>console</id><phase>process-resources</phase><goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireFilesExist>
                  <message>A WebJar lacks a file of the console. Correct its pattern in transport-vertx-http/pom.xml.</message>
                  <files>
                    <file>${webjars}/diff.js</file>
                    <file>${webjars}/base.js</file>
                    <file>${webjars}/js-yaml.js</file>
                    <file>${webjars}/prism-core.js</file>
                    <file>${webjars}/prism-json.js</file>
                    <file>${webjars}/prism-properties.js</file>
                    <file>${webjars}/prism-yaml.js</file>
                    <file>${webjars}/uplot.js</file>
                    <file>${webjars}/uplot.css</file>
                    <file>${webjars}/licenses/diff/LICENSE</file>
                    <file>${webjars}/licenses/js-yaml/LICENSE</file>
                    <file>${webjars}/licenses/prismjs/LICENSE</file>
                    <file>${webjars}/licenses/uplot/LICENSE</file>
                  </files>
                </requireFilesExist>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- The libraries of the console become its own files, so an application neither gets the WebJars nor can replace them.
                 dist/pom.xml and the NOTICE of addons/shaded list them too. -->
            <id>console</id><phase>generate-resources</phase><goals><goal>unpack</goal></goals>
            <configuration>
              <outputDirectory>${webjars}</outputDirectory>
              <overWriteReleases>true</overWriteReleases> <!-- the plugin's markers do not notice that the folder was emptied -->
              <artifactItems>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId><artifactId>diff</artifactId>
                  <includes>**/libesm/diff/array.js,**/libesm/diff/base.js,**/LICENSE</includes>
                  <fileMappers>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*/array\.js</pattern><replacement>diff.js</replacement></mapper>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*/base\.js</pattern><replacement>base.js</replacement></mapper> <!-- diff.js imports it -->
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*/LICENSE</pattern><replacement>licenses/diff/LICENSE</replacement></mapper>
                  </fileMappers>
                </artifactItem>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId><artifactId>js-yaml</artifactId>
                  <includes>**/dist/js-yaml.mjs,**/LICENSE</includes>
                  <fileMappers>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*mjs</pattern><replacement>js-yaml.js</replacement></mapper>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*/LICENSE</pattern><replacement>licenses/js-yaml/LICENSE</replacement></mapper>
                  </fileMappers>
                </artifactItem>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId><artifactId>prismjs</artifactId>
                  <includes>**/prism-core.min.js,**/prism-json.min.js,**/prism-yaml.min.js,**/prism-properties.min.js,**/LICENSE</includes>
                  <fileMappers>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*/(.*)\.min\.js</pattern><replacement>$1.js</replacement></mapper>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*/LICENSE</pattern><replacement>licenses/prismjs/LICENSE</replacement></mapper>
                  </fileMappers>
                </artifactItem>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId>
                  <includes>**/uPlot.esm.js,**/uPlot.min.css,**/LICENSE</includes>
                  <fileMappers>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*\.(js|css)</pattern><replacement>uplot.$1</replacement></mapper>
                    <mapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper"><pattern>.*/LICENSE</pattern><replacement>licenses/uplot/LICENSE</replacement></mapper>
                  </fileMappers>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
          <execution>
            <id>declared</id>
            <configuration>
              <!-- Needed to compile against classes of Netty -->
              <ignoredNonTestScopedDependencies>
                <dependency>io.netty:netty-buffer</dependency>
                <dependency>io.netty:netty-common</dependency>
              </ignoredNonTestScopedDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
