<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.cairn</groupId>
    <artifactId>cairn</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>cairn-api-baseline</artifactId>
  <description>
    The public Java API as stubs, with which japicmp compares the libraries. README.md says how to change them.
  </description>

  <properties>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.cairn</groupId>
      <artifactId>cairn-junit5</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.cairn</groupId>
      <artifactId>cairn-micrometer</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>stubs</sourceDirectory>
  </build>

  <profiles>
    <profile>
      <id>checks</id>
      <build>
        <plugins>
          <plugin>
            <groupId>com.github.siom79.japicmp</groupId>
            <artifactId>japicmp-maven-plugin</artifactId>
            <version>1.1.0</version>
            <executions>
              <execution>
                <phase>verify</phase>
                <goals>
                  <goal>cmp</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <oldVersion>
                <file>
                  <path>${project.build.directory}/${project.build.finalName}.jar</path>
                </file>
              </oldVersion>
              <newVersions>
                <configurationFile>
                  <path>${project.basedir}/../../client/remote/target/cairn-client-${project.version}.jar</path>
                </configurationFile>
                <configurationFile>
                  <path>${project.basedir}/../core/target/cairn-embedded-${project.version}.jar</path>
                </configurationFile>
                <configurationFile>
                  <path>${project.basedir}/../junit5/target/cairn-junit5-${project.version}.jar</path>
                </configurationFile>
                <configurationFile>
                  <path>${project.basedir}/../micrometer/target/cairn-micrometer-${project.version}.jar</path>
                </configurationFile>
              </newVersions>
              <parameter>
                <includes>
                  <include>dev.cairn.client</include>
                  <include>dev.cairn.embedded</include>
                  <include>dev.cairn.junit5</include>
                  <include>dev.cairn.micrometer</include>
                </includes>
                <excludes>
                  <exclude>dev.cairn.client.shaded</exclude>
                  <exclude>dev.cairn.junit5.resolver</exclude>
                </excludes>
                <onlyModified>true</onlyModified>
                <breakBuildOnBinaryIncompatibleModifications>true</breakBuildOnBinaryIncompatibleModifications>
                <breakBuildOnSourceIncompatibleModifications>true</breakBuildOnSourceIncompatibleModifications>
                <!-- An addition needs its stub too, or nothing would guard it. -->
                <breakBuildOnModifications>true</breakBuildOnModifications>
                <skipHtmlReport>true</skipHtmlReport>
                <skipMarkdownReport>true</skipMarkdownReport>
                <skipXmlReport>true</skipXmlReport>
              </parameter>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
