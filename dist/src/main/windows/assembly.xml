<?xml version="1.0" encoding="UTF-8"?>
<!-- The package for Windows, as an archive and unpacked. Building it needs no shell. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>windows</id>
  <formats><format>zip</format><format>dir</format></formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <files>
    <file><source>src/main/windows/quorated.cmd</source><outputDirectory>bin</outputDirectory><filtered>true</filtered><lineEnding>crlf</lineEnding></file>
    <file><source>src/main/windows/quoratectl.cmd</source><outputDirectory>bin</outputDirectory><filtered>true</filtered><lineEnding>crlf</lineEnding></file>
    <file><source>src/main/windows/find-java.cmd</source><outputDirectory>lib</outputDirectory><lineEnding>crlf</lineEnding></file>
    <file><source>src/main/packages/COPYRIGHTS.txt</source><outputDirectory>licenses</outputDirectory></file>
    <file><source>../addons/shaded/src/main/resources/META-INF/netty-NOTICE</source><outputDirectory>licenses</outputDirectory></file>
    <file><source>../log-postgres/src/main/resources/dev/quorate/log/postgres/schema.sql</source><outputDirectory>sql</outputDirectory><destName>postgresql.sql</destName></file>
    <file><source>../log-postgres/src/main/resources/dev/quorate/log/postgres/upgrade-2.sql</source><outputDirectory>sql</outputDirectory><destName>postgresql-upgrade-2.sql</destName></file>
  </files>
  <fileSets>
    <fileSet><directory>${project.build.directory}/windows</directory><outputDirectory>.</outputDirectory></fileSet>
    <fileSet>
      <directory>${project.basedir}/..</directory>
      <outputDirectory>.</outputDirectory>
      <includes><include>LICENSE</include><include>README.md</include><include>CHANGELOG.md</include><include>CONTRIBUTING.md</include>
        <include>UPGRADING.md</include><include>SECURITY.md</include><include>docs/</include><include>examples/</include></includes>
      <excludes><exclude>**/target/</exclude></excludes>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <!-- Without a version, so that a new build replaces the old jar. -->
      <outputFileNameMapping>${artifact.artifactId}${dashClassifier?}.jar</outputFileNameMapping>
      <excludes>
        <exclude>org.rocksdb:rocksdbjni</exclude> <!-- unpacked, in lib/rocksdb -->
        <exclude>com.h2database:h2-mvstore</exclude> <!-- storage-h2 contains it -->
        <exclude>org.webjars.npm:*</exclude> <!-- the console contains its files -->
      </excludes>
    </dependencySet>
  </dependencySets>
</assembly>
