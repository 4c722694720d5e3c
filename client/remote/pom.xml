<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.cairn</groupId>
    <artifactId>cairn-libraries</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../support/libraries/pom.xml</relativePath>
  </parent>

  <artifactId>cairn-client</artifactId>
  <name>Cairn client</name>
  <description>A Java client for etcd and Cairn, in one jar.</description>

  <properties>
    <module.name>dev.cairn.client</module.name>
    <maven.main.skip>true</maven.main.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.cairn</groupId>
      <artifactId>cairn-client-core</artifactId>
    </dependency>
    <!-- Javadoc needs it. It is neither in the jar nor passed on to applications. -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <!-- For the jars of sources and Javadoc. This module compiles nothing. -->
    <sourceDirectory>../core/src/main/java</sourceDirectory>
    <resources>
      <!-- The licences that the jars of the included libraries lack. -->
      <resource>
        <directory>../../deploy/src/legal</directory>
        <targetPath>META-INF/LICENSES</targetPath>
        <includes>
          <include>pcollections/**</include>
          <include>protobuf-java/**</include>
        </includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <artifactSet>
                <excludes>
                  <exclude>org.slf4j:slf4j-api</exclude>
                  <!-- The client looks up only addresses, through the JDK. -->
                  <exclude>dnsjava:dnsjava</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <includes>
                    <include>com/google/**</include>
                    <include>dev/cairn/**</include>
                    <include>io/**</include>
                    <!-- Bouncy Castle only decodes private keys here, and verifies signatures on P-224. -->
                    <include>org/bouncycastle/asn1/**</include>
                    <include>org/bouncycastle/crypto/*</include>
                    <include>org/bouncycastle/crypto/params/*</include>
                    <include>org/bouncycastle/crypto/constraints/*</include>
                    <include>org/bouncycastle/crypto/signers/*DSAKCalculator*</include>
                    <include>org/bouncycastle/crypto/signers/ECDSASigner*</include>
                    <include>org/bouncycastle/crypto/signers/Utils*</include>
                    <include>org/bouncycastle/math/ec/*</include>
                    <include>org/bouncycastle/math/ec/endo/*</include>
                    <include>org/bouncycastle/math/field/*</include>
                    <include>org/bouncycastle/math/raw/Mod*</include>
                    <include>org/bouncycastle/math/raw/Nat.*</include>
                    <include>org/bouncycastle/math/*</include>
                    <include>org/bouncycastle/util/**</include>
                    <include>org/pcollections/**</include>
                    <include>META-INF/LICENSE*</include>
                    <include>META-INF/LICENSES/**</include>
                    <include>META-INF/NOTICE*</include>
                    <include>META-INF/maven/**/pom.properties</include>
                    <include>META-INF/services/io.grpc.*</include>
                  </includes>
                  <excludes>
                    <!-- Large parts that the client does not use. -->
                    <exclude>com/google/api/**</exclude>
                    <exclude>com/google/apps/**</exclude>
                    <exclude>com/google/cloud/**</exclude>
                    <exclude>com/google/shopping/**</exclude>
                    <exclude>com/google/type/**</exclude>
                    <exclude>dev/cairn/proto/cairnpb/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <!-- The first relocation that matches applies, so this one keeps the names of the API. -->
                <relocation>
                  <pattern>dev.cairn.client.</pattern>
                  <shadedPattern>dev.cairn.client.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>dev.cairn.</pattern>
                  <shadedPattern>dev.cairn.client.shaded.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google.</pattern>
                  <shadedPattern>dev.cairn.client.shaded.com.google.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.grpc.</pattern>
                  <shadedPattern>dev.cairn.client.shaded.io.grpc.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.perfmark.</pattern>
                  <shadedPattern>dev.cairn.client.shaded.io.perfmark.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.bouncycastle.</pattern>
                  <shadedPattern>dev.cairn.client.shaded.org.bouncycastle.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.pcollections.</pattern>
                  <shadedPattern>dev.cairn.client.shaded.org.pcollections.</shadedPattern>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/LICENSE</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/NOTICE</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/LICENSE.txt</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
