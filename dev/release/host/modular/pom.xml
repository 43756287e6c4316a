<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>modular</artifactId><version>1</version>
  <description>An application with a module descriptor. dev/release/outside builds it, and sets quorate.version.</description>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.quorate</groupId><artifactId>quorate-bom</artifactId><version>${quorate.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-server</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-rocksdb</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>6.1.3</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <!-- Surefire 3.6.1 would hide a missing export, because it adds its own. -->
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version><configuration><failIfNoTests>true</failIfNoTests></configuration></plugin>
    </plugins>
  </build>
</project>
