jdk:
  - openjdk17
install:
  - ./mvnw -B -q install -DskipTests -pl embedded/junit5,embedded/micrometer -am
