# For Liquibase, which runs as the database's owner. The application's role cannot create the store.
databaseChangeLog:
  - changeSet:
      id: quorate
      author: shop
      changes:
        - sqlFile: {path: dev/quorate/log/postgres/schema.sql, splitStatements: false}
        - sql: {sql: "GRANT USAGE ON SCHEMA quorate TO app; GRANT SELECT, INSERT, DELETE ON ALL TABLES IN SCHEMA quorate TO app"}
  - changeSet:
      id: quorate-format-2
      author: shop
      changes:
        - sqlFile: {path: dev/quorate/log/postgres/upgrade-2.sql, splitStatements: false}
