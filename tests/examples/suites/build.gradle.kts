plugins {
  java
  `java-test-fixtures`
}

repositories {
  mavenLocal { content { includeModule("com.amazonaws", "cloudhsm") } }
  maven("../../dist/maven")
  mavenCentral()
}

dependencies {
  implementation("com.amazonaws:cloudhsm:5.18.0-stand-in")
  testFixturesApi("io.hsmbridge:hsmbridge-junit:0.9.0")
}

testing.suites {
  // The suite "test" gets the test fixtures by itself. Each other suite must ask for them.
  register<JvmTestSuite>("integrationTest") {
    dependencies {
      implementation(project())
      implementation(testFixtures(project()))
    }
  }

  // All suites run without AWS's jar.
  withType<JvmTestSuite>().configureEach {
    useJUnitJupiter()
    configurations.named(sources.runtimeClasspathConfigurationName) {
      exclude(group = "com.amazonaws", module = "cloudhsm")
    }
  }
}

tasks.withType<Test>().configureEach { maxParallelForks = 2 }
