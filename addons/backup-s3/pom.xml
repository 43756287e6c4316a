<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>quorate-backup-s3</artifactId>
  <name>Quorate S3 backups</name>
  <description>Keeps backups in an S3 bucket, and encrypts them in the age format.</description>

  <properties>
    <module.name>dev.quorate.s3</module.name>
    <forbidden.excluded>dev/quorate/s3/Connections.class</forbidden.excluded> <!-- opens the connections of the SDK -->
  </properties>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>auth</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>aws-core</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>http-client-spi</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>regions</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>retries-spi</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sdk-core</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>url-connection-client</artifactId><version>${aws.version}</version></dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>${aws.version}</version>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- Without it, a pod with a role of its own would get the role of its node. -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><version>${aws.version}</version><scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- For the profiles of "aws sso login". Those of "aws login" would need the module signin, with another 0.6 MB. -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>sso</artifactId><version>${aws.version}</version><scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>ssooidc</artifactId><version>${aws.version}</version><scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>com.exceptionfactory.jagged</groupId><artifactId>jagged-api</artifactId><version>${jagged.version}</version></dependency>
    <dependency><groupId>com.exceptionfactory.jagged</groupId><artifactId>jagged-framework</artifactId><version>${jagged.version}</version></dependency>
    <dependency><groupId>com.exceptionfactory.jagged</groupId><artifactId>jagged-x25519</artifactId><version>${jagged.version}</version></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-core-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <environmentVariables>
            <AWS_EC2_METADATA_DISABLED>true</AWS_EC2_METADATA_DISABLED>
            <HOME>${project.build.directory}/home</HOME> <!-- the SDK has no other setting for its cache of SSO tokens -->
          </environmentVariables>
          <excludedEnvironmentVariables>AWS_CA_BUNDLE</excludedEnvironmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
