@echo off
rem Starts the command line. The launcher for POSIX systems gives the reasons for the options.
setlocal EnableExtensions DisableDelayedExpansion
set "ERRORLEVEL="
call :locate
call "%QUORATE_LIB%\find-java.cmd" quoratectl
if errorlevel 1 exit /b 1
rem The class WindowsArguments says why the arguments are in a variable.
set QUORATE_ARGUMENTS=%*
"%QUORATE_JAVA%" -Xlog:disable -Xlog:all=error:stderr -XX:+DisplayVMOutputToStderr --enable-native-access=ALL-UNNAMED ^
  -Djdk.console=java.base -Djdk.lang.Process.allowAmbiguousCommands=false ^
  -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=ERROR ^
  -Dquorate.version=${build.version} "-Dquorate.rocksdb.library=%QUORATE_LIB%\rocksdb" %QUORATE_JAVA_OPTS% ^
  -cp "%QUORATE_LIB%\*;%QUORATE_LIB%\rocksdb;%QUORATE_LIB%\ext\*" dev.quorate.ctl.Main
exit /b %ERRORLEVEL%

rem Outside a subroutine, cmd.exe gives the current folder if this file was called in quotes through the PATH.
:locate
set "QUORATE_LIB=%~dp0..\lib"
exit /b 0
