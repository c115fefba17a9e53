<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rowan</groupId>
    <artifactId>rowan</artifactId>
    <version>0.3.0</version>
  </parent>
  <artifactId>rowan-migrations</artifactId>
  <name>Rowan migrations</name>
  <description>The schema of each dialect, as Flyway migrations, and the jOOQ classes generated for its tables.</description>

  <dependencies>
    <dependency>
      <groupId>org.jooq</groupId>
      <artifactId>jooq</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The MySQL migrations define every table, and jOOQ can parse them once their rows and indexes are
          removed. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>tables-only</id>
            <phase>initialize</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy todir="${project.build.directory}/ddl">
                  <fileset dir="${project.basedir}/src/main/resources/dev/rowan/migrations/mysql"></fileset>
                  <filterchain>
                    <tokenfilter>
                      <filetokenizer></filetokenizer>
                      <replaceregex pattern="(?m)^(INSERT|UPDATE|DELETE) .*|,(\s|--.*)*INDEX \w+ \([^)]*\)" replace="" flags="g"></replaceregex>
                    </tokenfilter>
                  </filterchain>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.jooq</groupId>
        <artifactId>jooq-codegen-maven</artifactId>
        <dependencies>
          <dependency>
            <groupId>org.jooq</groupId>
            <artifactId>jooq-meta-extensions</artifactId>
            <version>${jooq.version}</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
        <configuration>
          <logging>WARN</logging>
          <generator>
            <database>
              <name>org.jooq.meta.extensions.ddl.DDLDatabase</name>
              <properties>
                <property>
                  <key>scripts</key>
                  <value>${project.build.directory}/ddl</value>
                </property>
                <property>
                  <key>sort</key>
                  <value>flyway</value>
                </property>
                <property>
                  <key>defaultNameCase</key>
                  <value>lower</value>
                </property>
              </properties>
              <forcedTypes>
                <forcedType>
                  <name>VARBINARY</name>
                  <includeTypes>(?i:.*(blob|binary).*)</includeTypes>
                </forcedType>
                <forcedType>
                  <name>VARCHAR</name>
                  <includeTypes>(?i:.*(clob|char).*)</includeTypes>
                </forcedType>
              </forcedTypes>
            </database>
            <generate>
              <!-- Only tables and columns are needed to build SQL statements. -->
              <records>false</records>
              <indexes>false</indexes>
              <relations>false</relations>
              <keys>false</keys>
            </generate>
            <target>
              <packageName>dev.rowan.migrations</packageName>
            </target>
          </generator>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- This module contains only generated code, so warnings and static checks are disabled. -->
          <compilerArgs combine.self="override"></compilerArgs>
          <annotationProcessorPaths combine.self="override"></annotationProcessorPaths>
          <proc>none</proc>
          <showWarnings>false</showWarnings>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
