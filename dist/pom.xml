<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-dist</artifactId>
  <name>Quorate dist</name>
  <description>The process quorated, and the assembly of all programs and packages.</description>

  <properties>
    <test.slf4j.provider/>
    <module.name>dev.quorate.dist</module.name>
    <archives>now</archives> <!-- with "later", the launchers create the class-data archives in the background -->
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.source.skip>true</maven.source.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <forbidden.excluded>dev/quorate/dist/Main.class</forbidden.excluded> <!-- uses the standard streams -->
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client-core</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-files</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-member</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-proxy</artifactId></dependency>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-h2</artifactId><scope>runtime</scope></dependency>
    <!-- For the SBOM and the licenses. The distribution has only the copy in storage-h2. -->
    <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-rocksdb</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-grpc</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-vertx-http</artifactId><scope>runtime</scope></dependency>
    <!-- For the SBOM and the licenses. The distribution has only the files that the console serves. -->
    <dependency><groupId>org.webjars.npm</groupId><artifactId>diff</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>js-yaml</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>prismjs</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-ctl</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-discovery</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-tracing</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-backup-s3</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-postgres</artifactId><scope>runtime</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>etcd-settings</id><goals><goal>test-jar</goal></goals> <!-- the black-box tests use this table too -->
            <configuration><includes><include>**/EtcdSetting.class</include><include>**/etcd-settings.tsv</include></includes></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id><phase>${assemble.phase}</phase><goals><goal>copy-dependencies</goal></goals>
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
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version>
        <executions>
          <execution>
            <id>assemble</id><phase>${assemble.phase}</phase><goals><goal>exec</goal></goals>
            <configuration>
              <executable>bash</executable>
              <arguments>
                <argument>${project.basedir}/src/main/launch/assemble</argument>
                <argument>${project.build.directory}</argument>
                <argument>${project.build.finalName}.jar</argument>
                <argument>${project.version}</argument>
                <argument>${archives}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Writes target/quorate-windows.zip, with Maven alone: mvn -Dquick=dist -Dpackages=windows -pl dist -am package -->
      <id>windows-package</id>
      <activation><property><name>packages</name></property></activation>
      <properties><assemble.phase>none</assemble.phase></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId><artifactId>cyclonedx-maven-plugin</artifactId><version>2.9.3</version>
            <executions>
              <execution>
                <id>sbom</id><phase>prepare-package</phase><goals><goal>makeBom</goal></goals>
                <configuration>
                  <projectType>application</projectType>
                  <outputFormat>xml</outputFormat>
                  <includeProvidedScope>false</includeProvidedScope>
                  <includeLicenseText>true</includeLicenseText> <!-- most jars lack the text of their license -->
                  <skipNotDeployed>false</skipNotDeployed>
                  <skipAttach>true</skipAttach>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <!-- At each start, RocksDB would copy its library to the temporary folder, where Windows cannot delete it while it is loaded. -->
                <id>rocksdb</id><phase>prepare-package</phase><goals><goal>unpack-dependencies</goal></goals>
                <configuration>
                  <includeArtifactIds>rocksdbjni</includeArtifactIds>
                  <includes>org/**,*.dll</includes>
                  <outputDirectory>${project.build.directory}/windows/lib/rocksdb</outputDirectory>
                  <fileMappers> <!-- RocksDB.loadLibrary(paths) of this version asks for the name with "jni" twice -->
                    <fileMapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper">
                      <pattern>jni-win64</pattern><replacement>jnijni-win64</replacement>
                    </fileMapper>
                  </fileMappers>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version>
            <executions>
              <execution>
                <id>windows</id><phase>package</phase><goals><goal>single</goal></goals>
                <configuration>
                  <descriptors><descriptor>src/main/windows/assembly.xml</descriptor></descriptors>
                  <finalName>quorate</finalName>
                  <attach>false</attach>
                  <recompressZippedFiles>false</recompressZippedFiles>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>licenses</id><phase>prepare-package</phase><goals><goal>exec</goal></goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <arguments>
                    <argument>${project.basedir}/src/main/packages/Inventory.java</argument>
                    <argument>${project.build.directory}/bom.xml</argument>
                    <argument>${project.build.directory}/windows</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Writes all archives and the Debian package to target/packages: mvn -Dquick=dist -Dpackages -pl dist -am package -->
      <id>packages</id>
      <activation><property><name>packages</name><value>true</value></property></activation>
      <properties>
        <assemble.phase>package</assemble.phase>
        <packages.runtime>true</packages.runtime> <!-- false omits the packages that bundle Java -->
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>packages</id><phase>package</phase><goals><goal>exec</goal></goals>
                <configuration>
                  <executable>bash</executable>
                  <arguments>
                    <argument>${project.basedir}/src/main/packages/build</argument>
                    <argument>${project.build.directory}</argument>
                    <argument>${java.home}</argument>
                    <argument>${project.build.outputTimestamp}</argument>
                    <argument>${packages.runtime}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The goal that assembles the distribution resolves all dependencies, but the quick build makes no test jars. -->
      <id>tests</id>
      <activation><property><name>!quick</name></property></activation>
      <dependencies>
        <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
