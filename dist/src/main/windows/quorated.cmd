@echo off
rem Starts the server. The launcher for POSIX systems gives the reasons for the options.
setlocal EnableExtensions DisableDelayedExpansion
set "ERRORLEVEL="
call :locate
call "%QUORATE_LIB%\find-java.cmd" quorated
if errorlevel 1 exit /b 1
"%QUORATE_JAVA%" -XX:MaxRAMPercentage=40 -XX:+ExitOnOutOfMemoryError -Xlog:disable -Xlog:all=error:stderr -XX:+DisplayVMOutputToStderr ^
  -XX:+UseCompactObjectHeaders --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ^
  -Dslf4j.internal.verbosity=WARN -Djava.util.logging.config.class=java.lang.Object ^
  -Dio.netty.noUnsafe=false -Dio.netty.leakDetection.level=disabled -Dio.netty.jfr.enabled=false ^
  -Dio.netty.handler.codec.http.defaultStrictLineParsing=false ^
  -Dquorate.version=${build.version} "-Dquorate.rocksdb.library=%QUORATE_LIB%\rocksdb" %QUORATE_JAVA_OPTS% ^
  -cp "%QUORATE_LIB%\*;%QUORATE_LIB%\rocksdb;%QUORATE_LIB%\ext\*" dev.quorate.dist.Main %*
exit /b %ERRORLEVEL%

rem Outside a subroutine, cmd.exe gives the current folder if this file was called in quotes through the PATH.
:locate
set "QUORATE_LIB=%~dp0..\lib"
exit /b 0
