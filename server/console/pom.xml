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

  <artifactId>cairn-console</artifactId>

  <dependencies>
    <dependency>
      <groupId>dev.cairn</groupId>
      <artifactId>cairn-crypto</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.cairn</groupId>
      <artifactId>cairn-transport</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- The page shows the section of the runbook that belongs to a finding. -->
      <resource>
        <directory>../../docs/operate</directory>
        <includes>
          <include>runbooks.md</include>
        </includes>
        <targetPath>dev/cairn/console</targetPath>
      </resource>
      <resource>
        <directory>${project.build.directory}/libraries</directory>
        <targetPath>dev/cairn/console/lib</targetPath>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- The editor, and the parsers of YAML, TOML and JSON, as their authors have built them for browsers. -->
            <id>libraries</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}/libraries</outputDirectory>
              <artifactItems>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>ace-builds</artifactId>
                  <version>1.44.0</version>
                  <includes>
                    **/LICENSE,**/css/ace.css,**/css/main-*,
                    **/src-min-noconflict/ace.js,**/src-min-noconflict/ext-searchbox.js,
                    **/src-min-noconflict/mode-json.js,**/src-min-noconflict/mode-xml.js,
                    **/src-min-noconflict/mode-yaml.js,**/src-min-noconflict/mode-toml.js,
                    **/src-min-noconflict/mode-properties.js
                  </includes>
                  <fileMappers>
                    <fileMapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper">
                      <pattern>^.*/</pattern>
                      <replacement>ace/</replacement>
                    </fileMapper>
                  </fileMappers>
                </artifactItem>
                <artifactItem>
                  <groupId>org.mvnpm</groupId>
                  <artifactId>yaml</artifactId>
                  <version>2.9.0</version>
                  <includes>**/LICENSE,**/browser/dist/**</includes>
                  <fileMappers>
                    <fileMapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper">
                      <pattern>^.*?/yaml/[^/]+/(browser/dist/)?</pattern>
                      <replacement>yaml/</replacement>
                    </fileMapper>
                  </fileMappers>
                </artifactItem>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>confbox</artifactId>
                  <version>0.2.2</version>
                  <includes>**/LICENSE,**/dist/toml.mjs,**/dist/jsonc.mjs,**/dist/shared/*.mjs</includes>
                  <fileMappers>
                    <fileMapper implementation="org.codehaus.plexus.components.io.filemappers.RegExpFileMapper">
                      <pattern>^.*?/confbox/[^/]+/(dist/)?</pattern>
                      <replacement>confbox/</replacement>
                    </fileMapper>
                  </fileMappers>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
