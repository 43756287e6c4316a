<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.quorate</groupId><artifactId>quorate-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>quorate-checks</artifactId>
  <packaging>pom</packaging>
  <name>Quorate checks</name>
  <description>Runs Error Prone and NullAway on the sources of all modules together, because loading them takes longer than checking a module.</description>

  <properties>
    <checkstyle.skip>true</checkstyle.skip>
    <forbiddenapis.skip>true</forbiddenapis.skip>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- Checks for libraries and annotations that this project does not use: Android, Guava, Guice, Joda-Time, JUnit 4, Mockito, Truth and
         others. Each would visit every expression. -->
    <errorprone.unused>
      -Xep:ASTHelpersSuggestions:OFF -Xep:AndroidInjectionBeforeSuper:OFF -Xep:AssertEqualsArgumentOrderChecker:OFF
      -Xep:AssistedInjectAndInjectOnSameConstructor:OFF -Xep:AsyncCallableReturnsNull:OFF -Xep:AsyncFunctionReturnsNull:OFF -Xep:AutoValueBoxedValues:OFF
      -Xep:AutoValueBuilderDefaultsInConstructor:OFF -Xep:AutoValueConstructorOrderChecker:OFF -Xep:AutoValueFinalMethods:OFF -Xep:AutoValueImmutableFields:OFF
      -Xep:AutoValueSubclassLeaked:OFF -Xep:BugPatternNaming:OFF -Xep:BundleDeserializationCast:OFF -Xep:CacheLoaderNull:OFF
      -Xep:ChainedAssertionLosesContext:OFF -Xep:CheckNotNullMultipleTimes:OFF -Xep:CloseableProvides:OFF -Xep:CompatibleWithAnnotationMisuse:OFF
      -Xep:DaggerProvidesNull:OFF -Xep:DirectInvocationOnMock:OFF -Xep:DoNotClaimAnnotations:OFF -Xep:DoNotMock:OFF -Xep:DoNotMockAutoValue:OFF
      -Xep:EmptySetMultibindingContributions:OFF -Xep:ExpensiveLenientFormatString:OFF -Xep:ExtendingJUnitAssert:OFF
      -Xep:FloatingPointAssertionWithinEpsilon:OFF -Xep:FloggerArgumentToString:OFF -Xep:FloggerFormatString:OFF -Xep:FloggerLogString:OFF
      -Xep:FloggerLogVarargs:OFF -Xep:FloggerPerWithoutRateLimit:OFF -Xep:FloggerSplitLogStatement:OFF -Xep:FloggerStringConcatenation:OFF
      -Xep:FragmentInjection:OFF -Xep:FragmentNotInstantiable:OFF -Xep:FutureTransformAsync:OFF -Xep:FuturesGetCheckedIllegalExceptionType:OFF
      -Xep:FuzzyEqualsShouldNotBeUsedInEqualsMethod:OFF -Xep:GuiceAssistedInjectScoping:OFF -Xep:GuiceAssistedParameters:OFF -Xep:GuiceInjectOnFinalField:OFF
      -Xep:GuiceNestedCombine:OFF -Xep:IncompatibleArgumentType:OFF -Xep:IncompatibleModifiers:OFF -Xep:InjectInvalidTargetingOnScopingAnnotation:OFF
      -Xep:InjectMoreThanOneScopeAnnotationOnClass:OFF -Xep:InjectOnBugCheckers:OFF -Xep:InjectOnConstructorOfAbstractClass:OFF
      -Xep:InjectOnMemberAndConstructor:OFF -Xep:InjectScopeAnnotationOnInterfaceOrAbstractClass:OFF -Xep:InjectedConstructorAnnotations:OFF
      -Xep:IsLoggableTagLength:OFF -Xep:JUnit3FloatingPointComparisonWithoutDelta:OFF -Xep:JUnit3TestNotRun:OFF -Xep:JUnit4ClassAnnotationNonStatic:OFF
      -Xep:JUnit4ClassUsedInJUnit3:OFF -Xep:JUnit4EmptyMethods:OFF -Xep:JUnit4SetUpNotRun:OFF -Xep:JUnit4TearDownNotRun:OFF -Xep:JUnit4TestNotRun:OFF
      -Xep:JUnit4TestsNotRunWithinEnclosed:OFF -Xep:JUnitAmbiguousTestClass:OFF -Xep:JUnitAssertSameCheck:OFF -Xep:JUnitIncompatibleType:OFF
      -Xep:JUnitParameterMethodNotFound:OFF -Xep:JavaxInjectOnAbstractMethod:OFF -Xep:JavaxInjectOnFinalField:OFF -Xep:JodaConstructors:OFF
      -Xep:JodaDateTimeConstants:OFF -Xep:JodaDurationWithMillis:OFF -Xep:JodaInstantWithMillis:OFF -Xep:JodaNewPeriod:OFF -Xep:JodaPlusMinusLong:OFF
      -Xep:JodaTimeConverterManager:OFF -Xep:JodaToSelf:OFF -Xep:JodaWithDurationAddedLong:OFF -Xep:LenientFormatStringValidation:OFF
      -Xep:LiteByteStringUtf8:OFF -Xep:LiteEnumValueOf:OFF -Xep:LiteProtoToString:OFF -Xep:MemoizeConstantVisitorStateLookups:OFF -Xep:MisformattedTestData:OFF
      -Xep:MislabeledAndroidString:OFF -Xep:MisplacedScopeAnnotations:OFF -Xep:MissingRefasterAnnotation:OFF -Xep:MissingTestCall:OFF -Xep:MockIllegalThrows:OFF
      -Xep:MockNotUsedInProduction:OFF -Xep:MockitoUsage:OFF -Xep:MoreThanOneInjectableConstructor:OFF -Xep:MultimapKeys:OFF
      -Xep:NonFinalCompileTimeConstant:OFF -Xep:OutlineNone:OFF -Xep:OverlappingQualifierAndScopeAnnotation:OFF -Xep:OverridesGuiceInjectableMethod:OFF
      -Xep:OverridesJavaxInjectableMethod:OFF -Xep:ParametersButNotParameterized:OFF -Xep:ParcelableCreator:OFF -Xep:PreconditionsCheckNotNullRepeated:OFF
      -Xep:PreconditionsInvalidPlaceholder:OFF -Xep:PreferInstanceofOverGetKind:OFF -Xep:PrivateSecurityContractProtoAccess:OFF
      -Xep:ProtoTruthMixedDescriptors:OFF -Xep:ProvidesMethodOutsideOfModule:OFF -Xep:QualifierOrScopeOnInjectMethod:OFF
      -Xep:RectIntersectReturnValueIgnored:OFF -Xep:RequiredModifiers:OFF -Xep:RobolectricShadowDirectlyOn:OFF -Xep:RuleNotRun:OFF -Xep:RxReturnValueIgnored:OFF
      -Xep:ShouldHaveEvenArgs:OFF -Xep:StaticMockMember:OFF -Xep:SwigMemoryLeak:OFF -Xep:TestParametersNotInitialized:OFF -Xep:TheoryButNoTheories:OFF
      -Xep:ThrowIfUncheckedKnownChecked:OFF -Xep:ThrowIfUncheckedKnownUnchecked:OFF -Xep:TreeToString:OFF -Xep:TruthAssertExpected:OFF
      -Xep:TruthConstantAsserts:OFF -Xep:TruthGetOrDefault:OFF -Xep:TruthIncompatibleType:OFF -Xep:TypeEquals:OFF -Xep:UnnecessaryAssignment:OFF
      -Xep:UnnecessaryCopy:OFF -Xep:UnnecessaryMethodInvocationMatcher:OFF -Xep:UnnecessaryQualifier:OFF -Xep:UseBinds:OFF -Xep:WakelockReleasedDangerously:OFF
    </errorprone.unused>
  </properties>

  <!-- The libraries and generated classes of all modules. Not dist itself, so that the checks run beside its tests. -->
  <dependencies>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-ctl</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-library</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-client-core</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-discovery</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-tracing</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-backup-s3</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-log-postgres</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-proxy</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-security</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-bbolt</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-h2</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-storage-rocksdb</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-grpc</artifactId></dependency>
    <dependency><groupId>dev.quorate</groupId><artifactId>quorate-transport-vertx-http</artifactId></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-sql</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-flyway</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-jdbc</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-web-server</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.security</groupId><artifactId>spring-security-crypto</artifactId><version>${spring-security.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-commons</artifactId><version>${spring-cloud.version}</version><scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-core</artifactId><version>${shedlock.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-context</artifactId><version>${spring-cloud.version}</version><scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-core</artifactId><version>${spring-integration.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.checkerframework</groupId><artifactId>checker-qual</artifactId><version>${checker-qual.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>2.23</version><scope>provided</scope></dependency>
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.etcd</groupId><artifactId>jetcd-core</artifactId></dependency>
    <dependency><groupId>org.springframework.integration</groupId><artifactId>spring-integration-jdbc</artifactId><version>${spring-integration.version}</version></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>7.1.0</version></dependency>
    <dependency><groupId>org.apache.curator</groupId><artifactId>curator-recipes</artifactId></dependency>
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-dbcp2</artifactId><version>2.14.0</version><scope>test</scope></dependency>
    <dependency><groupId>p6spy</groupId><artifactId>p6spy</artifactId><version>3.9.1</version><scope>test</scope></dependency>
    <dependency><groupId>net.ttddyy</groupId><artifactId>datasource-proxy</artifactId><version>1.11.1</version><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compileSourceRoots><root>${maven.multiModuleProjectDirectory}</root></compileSourceRoots>
          <includes><include>*/src/main/java/**/*.java</include><include>support/*/src/main/java/**/*.java</include><include>addons/*/src/main/java/**/*.java</include><include>dev/measure/bench/src/main/java/**/*.java</include></includes>
          <excludes><exclude>**/module-info.java</exclude></excludes>
          <testIncludes><include>*/src/test/java/**/*.java</include><include>support/*/src/test/java/**/*.java</include><include>addons/*/src/test/java/**/*.java</include><include>dev/measure/bench/src/test/java/**/*.java</include></testIncludes>
          <useIncrementalCompilation>true</useIncrementalCompilation> <!-- never checks only the edited files -->
          <createMissingPackageInfoClass>false</createMissingPackageInfoClass>
          <compilerArgs combine.self="override">
            <arg>${compiler.werror}</arg>
            <arg>-parameters</arg>
            <arg>-XDcompilePolicy=simple</arg>
            <arg>--should-stop=ifError=FLOW</arg>
            <!-- Off: EnumOrdinal, since the ordinals of the enums of the API are etcd's numbers; FutureReturnValueIgnored, since a chain of
                 callbacks that sends a response ends in an unused future; StringSplitter, since a trailing comma in a flag is ignored;
                 StringConcatToTextBlock, since short texts of two lines read well as they are. -->
            <arg>-Xplugin:ErrorProne ${errorprone.unused} -Xep:EnumOrdinal:OFF -Xep:FutureReturnValueIgnored:OFF -Xep:StringSplitter:OFF -Xep:StringConcatToTextBlock:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
          </compilerArgs>
          <annotationProcessorPaths>
            <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
            <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
        <executions>
          <execution><id>error-prone</id><goals><goal>compile</goal><goal>testCompile</goal></goals></execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
