PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE config_info (id bigint NOT NULL PRIMARY KEY, data_id varchar(255), group_id varchar(128), content text, md5 varchar(32), tenant_id varchar(128));
INSERT INTO config_info VALUES(1,'a.yaml','G','id: ^\d{4}$ # it''s C:\new',NULL,'');
COMMIT;
