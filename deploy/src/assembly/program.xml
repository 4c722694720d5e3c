<?xml version="1.0" encoding="UTF-8"?>
<!--
  All classes in one jar. During a start, the JDK searches every jar of the class path for a dozen services, and for
  each class that is not in the class cache. With separate jars, that takes a quarter of the CPU of a start, and 8 MiB.
-->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>program</id>
  <formats>
    <format>jar</format>
  </formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <containerDescriptorHandlers>
    <containerDescriptorHandler>
      <handlerName>metaInf-services</handlerName>
    </containerDescriptorHandler>
  </containerDescriptorHandlers>
  <dependencySets>
    <dependencySet>
      <scope>runtime</scope>
      <useProjectArtifact>false</useProjectArtifact>
      <unpack>true</unpack>
      <unpackOptions>
        <excludes>
          <!-- Each jar has its own; they are in the distribution's folder "legal". -->
          <exclude>META-INF/LICENSE*</exclude>
          <exclude>META-INF/NOTICE*</exclude>
          <exclude>META-INF/DEPENDENCIES*</exclude>
          <!-- Signatures hold for the jars that they were made for. -->
          <exclude>META-INF/*.SF</exclude>
          <exclude>META-INF/*.DSA</exclude>
          <exclude>META-INF/*.RSA</exclude>
          <!-- Module descriptors, and variants for a newer Java that nothing here needs. -->
          <exclude>**/module-info.class</exclude>
          <exclude>META-INF/versions/**</exclude>
          <!-- BoringSSL. All TLS is the JDK's. -->
          <exclude>META-INF/native/*tcnative*</exclude>
          <!-- The native ciphers are loaded only from lib/native. -->
          <exclude>com/amazon/corretto/**/*.so</exclude>
          <!-- The JDK would load these providers whenever it looks for one of its own that the runtime lacks. -->
          <exclude>META-INF/services/java.security.Provider</exclude>
          <!-- dnsjava must not replace the JDK's resolver. -->
          <exclude>META-INF/services/java.net.spi.*</exclude>
          <exclude>META-INF/services/sun.net.spi.*</exclude>
          <!-- Bouncy Castle as a provider for the JDK, which is not used. These were a quarter of all entries. -->
          <exclude>org/bouncycastle/jcajce/**</exclude>
          <exclude>org/bouncycastle/jce/**</exclude>
          <exclude>org/bouncycastle/pqc/jcajce/**</exclude>
          <exclude>org/bouncycastle/x509/**</exclude>
        </excludes>
      </unpackOptions>
    </dependencySet>
  </dependencySets>
</assembly>
