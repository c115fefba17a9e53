<?xml version="1.0" encoding="UTF-8"?>
<!-- Packs the finished directory into a tar archive. Every file's modification time is set to
  project.build.outputTimestamp, because the class caches expect the jars to have that timestamp. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>archive</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <fileSets>
    <fileSet>
      <directory>target/${package.name}</directory>
      <outputDirectory>.</outputDirectory>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
      <excludes>
        <exclude>bin/*</exclude>
        <exclude>runtime/bin/*</exclude>
        <exclude>runtime/lib/jexec</exclude>
        <exclude>runtime/lib/jspawnhelper</exclude>
      </excludes>
    </fileSet>
    <fileSet>
      <directory>target/${package.name}</directory>
      <outputDirectory>.</outputDirectory>
      <fileMode>0755</fileMode>
      <directoryMode>0755</directoryMode>
      <includes>
        <include>bin/*</include>
        <include>runtime/bin/*</include>
        <include>runtime/lib/jexec</include>
        <include>runtime/lib/jspawnhelper</include>
      </includes>
    </fileSet>
  </fileSets>
</assembly>
