# docs/contributors/dependencies.md says what to check after an update.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    ignore:
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]
      # The console's build names the files inside these jars.
      - dependency-name: "org.webjars*"
      # H2 stays on 2.4, because corruption is reported for 2.5.
      - dependency-name: "com.h2database:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    ignore:
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]
