CREATE TABLE head (
    "position" bigint NOT NULL,
    revision bigint NOT NULL,
    compact_revision bigint NOT NULL,
    token bigint NOT NULL,
    CONSTRAINT head_position_check CHECK (("position" > 0)),
    CONSTRAINT head_revision_check CHECK ((revision > 0))
)
WITH (autovacuum_vacuum_scale_factor='0.1', autovacuum_vacuum_threshold='5000');
CREATE TABLE history (
    id bigint NOT NULL,
    key bytea NOT NULL,
    create_revision bigint NOT NULL,
    version bigint NOT NULL,
    lease bigint NOT NULL,
    end_revision bigint NOT NULL,
    value_bytes integer NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_threshold='10000', autovacuum_vacuum_insert_scale_factor='0.1', autovacuum_analyze_scale_factor='0.05');
CREATE TABLE history_state (
    one boolean NOT NULL,
    complete_from bigint NOT NULL,
    pruned_revision bigint NOT NULL,
    bytes bigint NOT NULL,
    excluded text NOT NULL,
    CONSTRAINT history_state_one_check CHECK (one)
)
WITH (fillfactor='10');
CREATE TABLE history_value (
    id bigint NOT NULL,
    value bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_threshold='10000', autovacuum_vacuum_insert_scale_factor='0.1');
CREATE TABLE instance (
    id bigint NOT NULL,
    member_id bigint NOT NULL,
    name text NOT NULL,
    client_urls text NOT NULL,
    joined timestamp with time zone NOT NULL,
    seen timestamp with time zone NOT NULL
)
WITH (fillfactor='10');
CREATE TABLE log (
    id bigint NOT NULL,
    key bytea NOT NULL,
    create_revision bigint NOT NULL,
    version bigint NOT NULL,
    lease bigint NOT NULL,
    value bytea
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_threshold='10000', autovacuum_vacuum_insert_scale_factor='0.1', autovacuum_analyze_scale_factor='0.05');
CREATE TABLE meta (
    bucket text NOT NULL,
    id bytea NOT NULL,
    blob bytea,
    "position" bigint NOT NULL
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0.05', autovacuum_vacuum_threshold='1000');
CREATE TABLE moment (
    revision bigint NOT NULL,
    time_ms bigint NOT NULL
);
CREATE TABLE rowan_schema_history (
    installed_rank integer NOT NULL,
    version character varying(50),
    description character varying(200) NOT NULL,
    type character varying(20) NOT NULL,
    script character varying(1000) NOT NULL,
    checksum integer,
    installed_by character varying(100) NOT NULL,
    installed_on timestamp without time zone DEFAULT now() NOT NULL,
    execution_time integer NOT NULL,
    success boolean NOT NULL
);
CREATE TABLE store (
    one boolean NOT NULL,
    schema_version integer NOT NULL,
    cluster_id bigint NOT NULL,
    pruned_revision bigint NOT NULL,
    forgotten_position bigint NOT NULL,
    CONSTRAINT store_cluster_id_check CHECK ((cluster_id <> 0)),
    CONSTRAINT store_one_check CHECK (one)
)
WITH (fillfactor='10');
INSERT INTO head VALUES (1, 1, -1, 0);
INSERT INTO head VALUES (2, 1, -1, 8146785252147039578);
INSERT INTO head VALUES (3, 2, -1, 4663337871976126968);
INSERT INTO head VALUES (4, 3, -1, 2602208281336486842);
INSERT INTO head VALUES (5, 4, -1, 8396969522185667222);
INSERT INTO head VALUES (6, 5, -1, 2567294492773281911);
INSERT INTO head VALUES (7, 6, -1, 4854481224382581355);
INSERT INTO head VALUES (8, 7, -1, 1876151518447219339);
INSERT INTO head VALUES (9, 7, -1, 92157491666634508);
INSERT INTO head VALUES (10, 8, -1, 5158069949555587025);
INSERT INTO head VALUES (11, 9, -1, 2511612813167780);
INSERT INTO head VALUES (12, 10, -1, 8058220759927047034);
INSERT INTO head VALUES (13, 10, 4, 4286108696059400680);
INSERT INTO head VALUES (14, 11, 4, 5516715699641218689);
INSERT INTO head VALUES (15, 11, 4, 1353311249751907084);
INSERT INTO head VALUES (16, 11, 4, 3956388810494248061);
INSERT INTO head VALUES (17, 11, 4, 2014580677249628908);
INSERT INTO head VALUES (18, 11, 4, 1541207132889896775);
INSERT INTO head VALUES (19, 11, 4, 5890646962339060963);
INSERT INTO head VALUES (20, 11, 4, 5924797706743925511);
INSERT INTO head VALUES (21, 11, 4, 4106394626844334562);
INSERT INTO head VALUES (22, 11, 4, 5954719085270151898);
INSERT INTO head VALUES (23, 11, 4, 5830322867252122868);
INSERT INTO head VALUES (24, 11, 4, 2759914196223737422);
INSERT INTO head VALUES (25, 11, 4, 2208957646744290037);
INSERT INTO head VALUES (26, 11, 4, 5188566634854879155);
INSERT INTO head VALUES (27, 11, 4, 8232945355283528700);
INSERT INTO head VALUES (28, 12, 4, 5431835590596517742);
INSERT INTO head VALUES (29, 12, 4, 5948809916580413953);
INSERT INTO head VALUES (30, 12, 12, 7384055368366273378);
INSERT INTO head VALUES (31, 12, 12, 2273970010545593418);
INSERT INTO history VALUES (12582912, '\x2f72656769737472792f62', 3, 1, 0, 5, 5);
INSERT INTO history VALUES (16777216, '\x2f72656769737472792f61', 2, 2, 0, 10, 6);
INSERT INTO history VALUES (20971520, '\x2f72656769737472792f62', 0, 0, 0, 5, 0);
INSERT INTO history VALUES (41943040, '\x2f72656769737472792f61', 2, 3, 0, 11, 5);
INSERT INTO history VALUES (46137344, '\x2f72656769737472792f61', 2, 4, 0, 12, 6);
INSERT INTO history_state VALUES (true, 4, 11, 77, '/registry/events/
/registry/leases/
/registry/masterleases/');
INSERT INTO history_value VALUES (12582912, '\x6669727374');
INSERT INTO history_value VALUES (16777216, '\x7365636f6e64');
INSERT INTO history_value VALUES (41943040, '\x7468697264');
INSERT INTO history_value VALUES (46137344, '\x666f75727468');
INSERT INTO log VALUES (25165824, '\x2f72656769737472792f62', 6, 1, 0, '\x616761696e');
INSERT INTO log VALUES (29360128, '\x2f72656769737472792f6279746573', 7, 1, 0, '\x6c696e650a7a65696368656e20c3bc00');
INSERT INTO log VALUES (33554432, '\x2f72656769737472792f6c6561736564', 8, 1, 77, '\x68656c64');
INSERT INTO log VALUES (37748736, '\x2f72656769737472792f63', 9, 1, 0, '\x6f6e65');
INSERT INTO log VALUES (37748737, '\x2f72656769737472792f64', 9, 1, 0, '\x74776f');
INSERT INTO log VALUES (50331648, '\x2f72656769737472792f61', 2, 5, 0, '\x6669667468');
INSERT INTO meta VALUES ('lease', '\x000000000000004d', '\x088086b09601104d', 9);
INSERT INTO meta VALUES ('authRoles', '\x726561646572', '\x0a067265616465721218120a2f72656769737472792f1a0a2f726567697374727930', 18);
INSERT INTO meta VALUES ('authUsers', '\x616c696365', '\x0a05616c696365123c243261243130244175506a4857556e444f46336c30444a49335a757865456a7734554472483346664e4e4743644c6431346b4d665a4b4462366d37531a067265616465722200', 19);
INSERT INTO meta VALUES ('authRoles', '\x726f6f74', '\x0a04726f6f74', 20);
INSERT INTO meta VALUES ('authUsers', '\x726f6f74', '\x0a04726f6f74123c2432612431302457752e646a43466b34784362385a764269354461507553516a396a33537236707241745a6f434e674a4c774f4e5a4168444b3471361a04726f6f742200', 21);
INSERT INTO meta VALUES ('auth', '\x617574685265766973696f6e', '\x0000000000000008', 21);
INSERT INTO meta VALUES ('auth', '\x61757468456e61626c6564', '\x01', 22);
INSERT INTO meta VALUES ('authTokens', '\xd212fe3d0ad57fad215a48a7db37047e8fa903177204064f4acb2de74a13a987', '\x726f6f74', 23);
INSERT INTO meta VALUES ('authTokens', '\x25fc6b71a3cbcadfb32ff8d227306f14d24076553194b1c9c75909b70e17c62c', '\x726f6f74', 24);
INSERT INTO meta VALUES ('authTokens', '\xba07ecddae979f97922e8a7a7352848061919f19d3a144b06cc9706800a3577f', '\x726f6f74', 25);
INSERT INTO meta VALUES ('term', '\x6e6577657374', '\x33', 26);
INSERT INTO meta VALUES ('authTokens', '\xfba73c9e07eb6b306f12bc7d163ca39795fd699d7703cd8ac94e0095a7bab261', '\x726f6f74', 27);
INSERT INTO meta VALUES ('authTokens', '\xc59a4bb0578f17cf9db3743b8abe6690f61838e22a53c3b569353db28b74a5cf', '\x726f6f74', 29);
INSERT INTO meta VALUES ('authTokens', '\x7be258cb81990892c223f7e750d3db5974e77fb569401690ead478e632f48b65', '\x726f6f74', 31);
INSERT INTO moment VALUES (12, 1798401341857);
INSERT INTO rowan_schema_history VALUES (1, '1', 'log', 'SQL', 'V1__log.sql', -1905621033, 'postgres', '2026-12-24 11:48:58.48308', 67, true);
INSERT INTO rowan_schema_history VALUES (2, '2', 'history', 'SQL', 'V2__history.sql', -462882631, 'postgres', '2026-12-27 19:55:39.487176', 52, true);
INSERT INTO store VALUES (true, 2, -2616344520677936038, 11, 0);
ALTER TABLE ONLY head
    ADD CONSTRAINT head_pkey PRIMARY KEY ("position");
ALTER TABLE ONLY history
    ADD CONSTRAINT history_pkey PRIMARY KEY (id);
ALTER TABLE ONLY history_state
    ADD CONSTRAINT history_state_pkey PRIMARY KEY (one);
ALTER TABLE ONLY history_value
    ADD CONSTRAINT history_value_pkey PRIMARY KEY (id);
ALTER TABLE ONLY instance
    ADD CONSTRAINT instance_pkey PRIMARY KEY (id);
ALTER TABLE ONLY log
    ADD CONSTRAINT log_pkey PRIMARY KEY (id);
ALTER TABLE ONLY meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (bucket, id);
ALTER TABLE ONLY moment
    ADD CONSTRAINT moment_pkey PRIMARY KEY (revision);
ALTER TABLE ONLY rowan_schema_history
    ADD CONSTRAINT rowan_schema_history_pk PRIMARY KEY (installed_rank);
ALTER TABLE ONLY store
    ADD CONSTRAINT store_pkey PRIMARY KEY (one);
CREATE INDEX history_deletion ON history USING btree (id) WHERE (version = 0);
CREATE INDEX history_end ON history USING btree (end_revision);
CREATE INDEX history_key ON history USING btree (key, end_revision, id);
CREATE INDEX meta_position ON meta USING btree ("position");
CREATE INDEX moment_time ON moment USING btree (time_ms);
CREATE INDEX rowan_schema_history_s_idx ON rowan_schema_history USING btree (success);
