@echo off
rem Launches the skep CLI with the Java runtime in JAVA_HOME, or else in the PATH.
setlocal DisableDelayedExpansion
set "SKEP_JAVA="
if defined JAVA_HOME goto home
rem Unlike a plain command, this search excludes the working directory.
for %%J in (java.exe) do set "SKEP_JAVA=%%~$PATH:J"
if not defined SKEP_JAVA goto missing
goto run

:home
set "SKEP_JAVA=%JAVA_HOME:"=%"
set "SKEP_JAVA=%SKEP_JAVA%\bin\java.exe"
if not exist "%SKEP_JAVA%" goto missing

:run
rem Java 8 must accept these options, so that the JAR can report the outdated version.
"%SKEP_JAVA%" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx512m -XX:+IgnoreUnrecognizedVMOptions -Xlog:all=off:stdout -Xlog:all=error:stderr -jar "%~dp0..\lib\skep.jar" %*
exit /b %ERRORLEVEL%

:missing
echo Error: skep requires Java 25 or later, but java.exe was not found; install Java and set JAVA_HOME to it 1>&2
exit /b 1
