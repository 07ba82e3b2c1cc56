INSERT INTO config_info(id,data_id,group_id,content,md5,tenant_id) VALUES(1,'a.yaml','G','id: ^\d{4}$ # it''s C:\new',NULL,'');
