CREATE TABLE `head` (
  `position` bigint(20) NOT NULL CHECK (`position` > 0),
  `revision` bigint(20) NOT NULL CHECK (`revision` > 0),
  `compact_revision` bigint(20) NOT NULL,
  `token` bigint(20) NOT NULL,
  PRIMARY KEY (`position`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `head` VALUES (1, 1, -1, 0);
INSERT INTO `head` VALUES (2, 1, -1, 5791253803644916068);
INSERT INTO `head` VALUES (3, 2, -1, 2910805702794201834);
INSERT INTO `head` VALUES (4, 3, -1, 3110947897230154474);
INSERT INTO `head` VALUES (5, 4, -1, 3223410317186895150);
INSERT INTO `head` VALUES (6, 5, -1, 507969959165131360);
INSERT INTO `head` VALUES (7, 6, -1, 851524765376810647);
INSERT INTO `head` VALUES (8, 7, -1, 6671764394885718343);
INSERT INTO `head` VALUES (9, 7, -1, 925760388350662401);
INSERT INTO `head` VALUES (10, 8, -1, 5202267470722080806);
INSERT INTO `head` VALUES (11, 9, -1, 6361643083315323048);
INSERT INTO `head` VALUES (12, 10, -1, 9192104319887515256);
INSERT INTO `head` VALUES (13, 10, 4, 1167004850785585021);
INSERT INTO `head` VALUES (14, 11, 4, 3868707265866961546);
INSERT INTO `head` VALUES (15, 11, 4, 2284060321904570406);
INSERT INTO `head` VALUES (16, 11, 4, 4187568444222075295);
INSERT INTO `head` VALUES (17, 11, 4, 1472468184917950736);
INSERT INTO `head` VALUES (18, 11, 4, 3253226961015577343);
INSERT INTO `head` VALUES (19, 11, 4, 3490246773343887985);
INSERT INTO `head` VALUES (20, 11, 4, 8283110056517174241);
INSERT INTO `head` VALUES (21, 11, 4, 2721596027924380134);
INSERT INTO `head` VALUES (22, 11, 4, 1563363694407356455);
INSERT INTO `head` VALUES (23, 11, 4, 6691308330934113862);
INSERT INTO `head` VALUES (24, 11, 4, 2489316760127171029);
INSERT INTO `head` VALUES (25, 11, 4, 920705232782320992);
INSERT INTO `head` VALUES (26, 11, 4, 8905252843889139937);
INSERT INTO `head` VALUES (27, 11, 4, 6598734718899537496);
INSERT INTO `head` VALUES (28, 12, 4, 4947927111302181456);
INSERT INTO `head` VALUES (29, 12, 4, 654758124444461650);
INSERT INTO `head` VALUES (30, 12, 12, 6705364604775702896);
INSERT INTO `head` VALUES (31, 12, 12, 4619472799507078412);
CREATE TABLE `history` (
  `id` bigint(20) NOT NULL,
  `key` varbinary(2000) NOT NULL,
  `create_revision` bigint(20) NOT NULL,
  `version` bigint(20) NOT NULL,
  `lease` bigint(20) NOT NULL,
  `end_revision` bigint(20) NOT NULL,
  `value_bytes` int(11) NOT NULL,
  PRIMARY KEY (`id`),
  KEY `history_key` (`key`,`end_revision`),
  KEY `history_end` (`end_revision`),
  KEY `history_deletion` (`version`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci ROW_FORMAT=DYNAMIC;
INSERT INTO `history` VALUES (12582912, X'2f72656769737472792f62', 3, 1, 0, 5, 5);
INSERT INTO `history` VALUES (16777216, X'2f72656769737472792f61', 2, 2, 0, 10, 6);
INSERT INTO `history` VALUES (20971520, X'2f72656769737472792f62', 0, 0, 0, 5, 0);
INSERT INTO `history` VALUES (41943040, X'2f72656769737472792f61', 2, 3, 0, 11, 5);
INSERT INTO `history` VALUES (46137344, X'2f72656769737472792f61', 2, 4, 0, 12, 6);
CREATE TABLE `history_state` (
  `one` int(11) NOT NULL CHECK (`one` = 1),
  `complete_from` bigint(20) NOT NULL,
  `pruned_revision` bigint(20) NOT NULL,
  `bytes` bigint(20) NOT NULL,
  `excluded` text CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci NOT NULL,
  PRIMARY KEY (`one`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `history_state` VALUES (1, 4, 11, 77, '/registry/events/\n/registry/leases/\n/registry/masterleases/');
CREATE TABLE `history_value` (
  `id` bigint(20) NOT NULL,
  `value` longblob NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci ROW_FORMAT=DYNAMIC;
INSERT INTO `history_value` VALUES (12582912, X'6669727374');
INSERT INTO `history_value` VALUES (16777216, X'7365636f6e64');
INSERT INTO `history_value` VALUES (41943040, X'7468697264');
INSERT INTO `history_value` VALUES (46137344, X'666f75727468');
CREATE TABLE `instance` (
  `id` bigint(20) NOT NULL,
  `member_id` bigint(20) NOT NULL,
  `name` text CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci NOT NULL,
  `client_urls` text CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci NOT NULL,
  `joined` datetime(6) NOT NULL,
  `seen` datetime(6) NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
CREATE TABLE `log` (
  `id` bigint(20) NOT NULL,
  `key` longblob NOT NULL,
  `create_revision` bigint(20) NOT NULL,
  `version` bigint(20) NOT NULL,
  `lease` bigint(20) NOT NULL,
  `value` longblob DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci ROW_FORMAT=DYNAMIC;
INSERT INTO `log` VALUES (25165824, X'2f72656769737472792f62', 6, 1, 0, X'616761696e');
INSERT INTO `log` VALUES (29360128, X'2f72656769737472792f6279746573', 7, 1, 0, X'6c696e650a7a65696368656e20c3bc00');
INSERT INTO `log` VALUES (33554432, X'2f72656769737472792f6c6561736564', 8, 1, 77, X'68656c64');
INSERT INTO `log` VALUES (37748736, X'2f72656769737472792f63', 9, 1, 0, X'6f6e65');
INSERT INTO `log` VALUES (37748737, X'2f72656769737472792f64', 9, 1, 0, X'74776f');
INSERT INTO `log` VALUES (50331648, X'2f72656769737472792f61', 2, 5, 0, X'6669667468');
CREATE TABLE `meta` (
  `bucket` varchar(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `id` varbinary(3000) NOT NULL,
  `blob` longblob DEFAULT NULL,
  `position` bigint(20) NOT NULL,
  PRIMARY KEY (`bucket`,`id`),
  KEY `meta_position` (`position`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci ROW_FORMAT=DYNAMIC;
INSERT INTO `meta` VALUES ('auth', X'61757468456e61626c6564', X'01', 22);
INSERT INTO `meta` VALUES ('auth', X'617574685265766973696f6e', X'0000000000000008', 21);
INSERT INTO `meta` VALUES ('authRoles', X'726561646572', X'0a067265616465721218120a2f72656769737472792f1a0a2f726567697374727930', 18);
INSERT INTO `meta` VALUES ('authRoles', X'726f6f74', X'0a04726f6f74', 20);
INSERT INTO `meta` VALUES ('authTokens', X'25951d81e1e96c965ff6e5d4c2d602e5b84b4bad78c12c1dadf4d2c95e18085d', X'726f6f74', 27);
INSERT INTO `meta` VALUES ('authTokens', X'4523d61b7e454c7052bd6ca3ea60bc32334d6bb4849030da9d783858fc89bb6b', X'726f6f74', 23);
INSERT INTO `meta` VALUES ('authTokens', X'5b734ff1b57f91107ea13adbe545219fda232b3c0c1ce12ef61e7055a2af0e22', X'726f6f74', 29);
INSERT INTO `meta` VALUES ('authTokens', X'6519920b917890a743fcf932f44e041261423ca4ecc35359609610c9f3814e6e', X'726f6f74', 24);
INSERT INTO `meta` VALUES ('authTokens', X'65944cb604ab1ff3774d5fdcc3f2d6a391f4912077e51b0d07debe4d043f9603', X'726f6f74', 25);
INSERT INTO `meta` VALUES ('authTokens', X'acbb0b03c22b9b48bc7b0c62c4d75bf86be157199c32e6cd6ed46187c3c5f15d', X'726f6f74', 31);
INSERT INTO `meta` VALUES ('authUsers', X'616c696365', X'0a05616c696365123c24326124313024585076467964385654624d714c5a4a757733336a612e45616d70646a4d534c517630706e6a454e45504e5376546c33482e797267321a067265616465722200', 19);
INSERT INTO `meta` VALUES ('authUsers', X'726f6f74', X'0a04726f6f74123c243261243130246a647131417236372e477053332f5a5a53413739357541533054484257555035467869434859704c50694470643238357965394b6d1a04726f6f742200', 21);
INSERT INTO `meta` VALUES ('lease', X'000000000000004d', X'088086b09601104d', 9);
INSERT INTO `meta` VALUES ('term', X'6e6577657374', X'33', 26);
CREATE TABLE `moment` (
  `revision` bigint(20) NOT NULL,
  `time_ms` bigint(20) NOT NULL,
  PRIMARY KEY (`revision`),
  KEY `moment_time` (`time_ms`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `moment` VALUES (12, 1798401353536);
CREATE TABLE `rowan_schema_history` (
  `installed_rank` int(11) NOT NULL,
  `version` varchar(50) DEFAULT NULL,
  `description` varchar(200) NOT NULL,
  `type` varchar(20) NOT NULL,
  `script` varchar(1000) NOT NULL,
  `checksum` int(11) DEFAULT NULL,
  `installed_by` varchar(100) NOT NULL,
  `installed_on` timestamp NOT NULL DEFAULT current_timestamp(),
  `execution_time` int(11) NOT NULL,
  `success` tinyint(1) NOT NULL,
  PRIMARY KEY (`installed_rank`),
  KEY `rowan_schema_history_s_idx` (`success`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `rowan_schema_history` VALUES (1, '1', 'log', 'SQL', 'V1__log.sql', 44023585, 'root', '2026-12-24 11:50:21', 118, true);
INSERT INTO `rowan_schema_history` VALUES (2, '2', 'history', 'SQL', 'V2__history.sql', -806146780, 'root', '2026-12-27 19:55:49', 129, true);
CREATE TABLE `store` (
  `one` int(11) NOT NULL CHECK (`one` = 1),
  `schema_version` int(11) NOT NULL,
  `cluster_id` bigint(20) NOT NULL CHECK (`cluster_id` <> 0),
  `pruned_revision` bigint(20) NOT NULL,
  `forgotten_position` bigint(20) NOT NULL,
  PRIMARY KEY (`one`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `store` VALUES (1, 2, 6911324367201756535, 11, 0);
