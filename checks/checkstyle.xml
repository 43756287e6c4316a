<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Checks structure only. Spotless checks the formatting. -->
<module name="Checker">
  <property name="severity" value="error"/>

  <module name="FileLength"><property name="max" value="800"/></module>
  <module name="JavadocPackage"/>
  <!-- Tests need no Javadoc, and share their packages with the main code. -->
  <module name="SuppressionSingleFilter">
    <property name="checks" value="Javadoc"/>
    <property name="files" value="[\\/]src[\\/]test[\\/]"/>
  </module>

  <module name="RegexpMultiline">
    <property name="format" value="String\.valueOf\([\w\s.()]*?getMessage\(\)\)"/>
    <property name="message" value="This prints null for a failure without a message. Use FailureText.of."/>
  </module>

  <module name="RegexpSingleline">
    <property name="format" value="@Tag\(&quot;alone&quot;\)$"/>
    <property name="message" value="This tag makes CI longer. Give the reason in a comment on the same line."/>
  </module>

  <module name="TreeWalker">
    <module name="MethodLength">
      <property name="max" value="70"/>
      <property name="tokens" value="METHOD_DEF, CTOR_DEF, COMPACT_CTOR_DEF"/>
    </module>
    <module name="RecordComponentNumber"><property name="max" value="7"/></module>
    <!-- A record may have more components if a comment directly above it states the reason. -->
    <module name="SuppressWithNearbyCommentFilter">
      <property name="commentFormat" value="More than seven components: \w+"/>
      <property name="checkFormat" value="RecordComponentNumber"/>
      <property name="influenceFormat" value="-1"/>
    </module>
    <module name="SuppressWithNearbyCommentFilter">
      <property name="commentFormat" value="More than seven components: \w+"/>
      <property name="checkFormat" value="RecordComponentNumber"/>
      <property name="influenceFormat" value="1"/>
    </module>
    <!-- An override has the parameters of its declaration. -->
    <module name="ParameterNumber">
      <property name="max" value="7"/>
      <property name="ignoreAnnotatedBy" value="Override"/>
      <property name="tokens" value="METHOD_DEF, CTOR_DEF"/>
    </module>

    <module name="MissingJavadocType"><property name="scope" value="protected"/></module>
    <module name="MissingJavadocMethod"><property name="scope" value="protected"/></module>
    <!-- An INTERNAL type is public only for our other packages. Its methods need a comment only where it adds to the signature. -->
    <module name="SuppressionXpathSingleFilter">
      <property name="checks" value="MissingJavadocMethod"/>
      <property name="query" value="/COMPILATION_UNIT/*[MODIFIERS/ANNOTATION//IDENT[@text='INTERNAL']]//*"/>
    </module>
  </module>
</module>
