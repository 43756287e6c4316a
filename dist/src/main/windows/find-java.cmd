@echo off
rem Sets QUORATE_JAVA to a Java 25 or later, or fails with a message. Called by the launchers, with their name.
set "QUORATE_JAVA="
if not defined JAVA_HOME goto path
set "QUORATE_JAVA=%JAVA_HOME:"=%\bin\java.exe"
call :check
if %ERRORLEVEL% equ 0 exit /b 0

:path
for %%J in (java.exe) do set "QUORATE_JAVA=%%~$PATH:J"
call :check
if %ERRORLEVEL% equ 0 exit /b 0
echo %1: no Java 25 or later was found in JAVA_HOME or on the PATH; install a JDK, and set JAVA_HOME to its folder 1>&2
exit /b 1

rem Older versions refuse the first option. With the second one, Java ends before it has started a JVM.
:check
setlocal
if not defined QUORATE_JAVA exit /b 1
if not exist "%QUORATE_JAVA%" exit /b 1
set "JAVA_TOOL_OPTIONS="
set "JDK_JAVA_OPTIONS="
set "_JAVA_OPTIONS="
"%QUORATE_JAVA%" -XX:+UseCompactObjectHeaders -Xinternalversion > nul 2>&1
exit /b %ERRORLEVEL%
