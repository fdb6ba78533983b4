/*M!999999\- enable the sandbox mode */ 

/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;
/*!40101 SET @OLD_CHARACTER_SET_RESULTS=@@CHARACTER_SET_RESULTS */;
/*!40101 SET @OLD_COLLATION_CONNECTION=@@COLLATION_CONNECTION */;
/*!40101 SET NAMES utf8mb4 */;
/*!40103 SET @OLD_TIME_ZONE=@@TIME_ZONE */;
/*!40103 SET TIME_ZONE='+00:00' */;
/*!40014 SET @OLD_UNIQUE_CHECKS=@@UNIQUE_CHECKS, UNIQUE_CHECKS=0 */;
/*!40014 SET @OLD_FOREIGN_KEY_CHECKS=@@FOREIGN_KEY_CHECKS, FOREIGN_KEY_CHECKS=0 */;
/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
/*!40111 SET @OLD_SQL_NOTES=@@SQL_NOTES, SQL_NOTES=0 */;
DROP TABLE IF EXISTS `items`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `items` (
  `id` varchar(30) NOT NULL,
  `data` varbinary(2) DEFAULT NULL,
  `note` int(11) DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `items` DISABLE KEYS */;
INSERT INTO `items` VALUES ('aborted/inserted',NULL,NULL);
INSERT INTO `items` VALUES ('aborted/updated',NULL,NULL);
INSERT INTO `items` VALUES ('decided/inserted',NULL,NULL);
INSERT INTO `items` VALUES ('decided/updated',NULL,NULL);
INSERT INTO `items` VALUES ('done/inserted',NULL,NULL);
INSERT INTO `items` VALUES ('done/updated',NULL,NULL);
INSERT INTO `items` VALUES ('undecided/inserted',NULL,NULL);
INSERT INTO `items` VALUES ('undecided/updated',NULL,NULL);
/*!40000 ALTER TABLE `items` ENABLE KEYS */;
/*!50003 SET @saved_cs_client      = @@character_set_client */ ;
/*!50003 SET @saved_cs_results     = @@character_set_results */ ;
/*!50003 SET @saved_col_connection = @@collation_connection */ ;
/*!50003 SET character_set_client  = utf8mb4 */ ;
/*!50003 SET character_set_results = utf8mb4 */ ;
/*!50003 SET collation_connection  = utf8mb4_unicode_ci */ ;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES' */ ;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 trigger `quorate_items_insert` after insert on `items` for each row begin
      if not (@quorate_branch <=> 'undo') then
        if new.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(new.`id`)))), 256))); end if;
        if @quorate_branch is not null then
          insert into quorate_undo (branch, relation, kind)
            values (@quorate_branch, 'items', 'insert');
          insert into `quorate_undo_items` values (last_insert_id(), 'new', new.`id`, new.`data`, new.`note`);
        end if;
      end if;
    end 
*/;;
DELIMITER ;
/*!50003 SET sql_mode              = @saved_sql_mode */ ;
/*!50003 SET character_set_client  = @saved_cs_client */ ;
/*!50003 SET character_set_results = @saved_cs_results */ ;
/*!50003 SET collation_connection  = @saved_col_connection */ ;
/*!50003 SET @saved_cs_client      = @@character_set_client */ ;
/*!50003 SET @saved_cs_results     = @@character_set_results */ ;
/*!50003 SET @saved_col_connection = @@collation_connection */ ;
/*!50003 SET character_set_client  = utf8mb4 */ ;
/*!50003 SET character_set_results = utf8mb4 */ ;
/*!50003 SET collation_connection  = utf8mb4_unicode_ci */ ;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES' */ ;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 trigger `quorate_items_update` after update on `items` for each row begin
      if not (@quorate_branch <=> 'undo') then
        if old.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(old.`id`)))), 256))); end if;
if not (old.`id` <=> new.`id`) then if new.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(new.`id`)))), 256))); end if; end if;
        if @quorate_branch is not null then
          insert into quorate_undo (branch, relation, kind)
            values (@quorate_branch, 'items', 'update');
          insert into `quorate_undo_items` values (last_insert_id(), 'old', old.`id`, old.`data`, old.`note`);
insert into `quorate_undo_items` values (last_insert_id(), 'new', new.`id`, new.`data`, new.`note`);
        end if;
      end if;
    end 
*/;;
DELIMITER ;
/*!50003 SET sql_mode              = @saved_sql_mode */ ;
/*!50003 SET character_set_client  = @saved_cs_client */ ;
/*!50003 SET character_set_results = @saved_cs_results */ ;
/*!50003 SET collation_connection  = @saved_col_connection */ ;
/*!50003 SET @saved_cs_client      = @@character_set_client */ ;
/*!50003 SET @saved_cs_results     = @@character_set_results */ ;
/*!50003 SET @saved_col_connection = @@collation_connection */ ;
/*!50003 SET character_set_client  = utf8mb4 */ ;
/*!50003 SET character_set_results = utf8mb4 */ ;
/*!50003 SET collation_connection  = utf8mb4_unicode_ci */ ;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES' */ ;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 trigger `quorate_items_delete` after delete on `items` for each row begin
      if not (@quorate_branch <=> 'undo') then
        if old.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(old.`id`)))), 256))); end if;
        if @quorate_branch is not null then
          insert into quorate_undo (branch, relation, kind)
            values (@quorate_branch, 'items', 'delete');
          insert into `quorate_undo_items` values (last_insert_id(), 'old', old.`id`, old.`data`, old.`note`);
        end if;
      end if;
    end 
*/;;
DELIMITER ;
/*!50003 SET sql_mode              = @saved_sql_mode */ ;
/*!50003 SET character_set_client  = @saved_cs_client */ ;
/*!50003 SET character_set_results = @saved_cs_results */ ;
/*!50003 SET collation_connection  = @saved_col_connection */ ;
DROP TABLE IF EXISTS `orders`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `orders` (
  `id` varchar(30) NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `orders` DISABLE KEYS */;
INSERT INTO `orders` VALUES ('done');
/*!40000 ALTER TABLE `orders` ENABLE KEYS */;
DROP TABLE IF EXISTS `quorate_actions`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `quorate_actions` (
  `branch` varbinary(150) NOT NULL,
  `action` varchar(255) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci DEFAULT NULL,
  `input` longblob DEFAULT NULL,
  `tried_ms` bigint(20) NOT NULL,
  PRIMARY KEY (`branch`),
  KEY `quorate_actions_open` (`action`(1))
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_actions` DISABLE KEYS */;
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F61626F727465647E626271777677767A2F6D61696E2D64622E31,'hold',0x7B226964223A2261626F72746564222C2263656E7473223A223138343436373434303733373039353531363136222C22647565223A22323032352D30362D30315430303A30303A30302E3030305A222C226C696E6573223A5B5B224BC3A47365222C5B2D302E352C6E756C6C5D5D5D2C226279746573223A5B7B2274797065223A22427566666572222C2264617461223A5B302C3235355D7D2C2241513D3D222C2241673D3D225D2C226F6464223A5B6E756C6C2C302C2261EFBFBDEFBFBD222C5B5B22EFBFBD222C315D5D5D2C222471756F726174653A7479706573223A5B5B5B2263656E7473225D2C22626967696E74225D2C5B5B22647565225D2C2244617465225D2C5B5B226C696E6573222C302C312C315D2C226E756D626572222C224E614E225D2C5B5B226C696E6573222C302C315D2C22536574225D2C5B5B226C696E6573225D2C224D6170225D2C5B5B226279746573222C305D2C22427566666572225D2C5B5B226279746573222C315D2C2255696E74384172726179225D2C5B5B226279746573222C325D2C224172726179427566666572225D2C5B5B226F6464222C305D2C22756E646566696E6564225D2C5B5B226F6464222C315D2C226E756D626572222C222D30225D2C5B5B226F6464222C325D2C22737472696E67222C225C22615C5C75303030305C5C75643830305C22225D2C5B5B226F6464222C332C302C305D2C22737472696E67222C225C225C5C75303030305C22225D2C5B5B226F6464222C335D2C224F626A656374225D5D7D,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F61626F727465647E626271777677767A2F756E646F,'undo',NULL,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F646563696465647E6C336632716962662F6D61696E2D64622E31,'hold',0x7B226964223A2264656369646564222C2263656E7473223A223138343436373434303733373039353531363136222C22647565223A22323032352D30362D30315430303A30303A30302E3030305A222C226C696E6573223A5B5B224BC3A47365222C5B2D302E352C6E756C6C5D5D5D2C226279746573223A5B7B2274797065223A22427566666572222C2264617461223A5B302C3235355D7D2C2241513D3D222C2241673D3D225D2C226F6464223A5B6E756C6C2C302C2261EFBFBDEFBFBD222C5B5B22EFBFBD222C315D5D5D2C222471756F726174653A7479706573223A5B5B5B2263656E7473225D2C22626967696E74225D2C5B5B22647565225D2C2244617465225D2C5B5B226C696E6573222C302C312C315D2C226E756D626572222C224E614E225D2C5B5B226C696E6573222C302C315D2C22536574225D2C5B5B226C696E6573225D2C224D6170225D2C5B5B226279746573222C305D2C22427566666572225D2C5B5B226279746573222C315D2C2255696E74384172726179225D2C5B5B226279746573222C325D2C224172726179427566666572225D2C5B5B226F6464222C305D2C22756E646566696E6564225D2C5B5B226F6464222C315D2C226E756D626572222C222D30225D2C5B5B226F6464222C325D2C22737472696E67222C225C22615C5C75303030305C5C75643830305C22225D2C5B5B226F6464222C332C302C305D2C22737472696E67222C225C225C5C75303030305C22225D2C5B5B226F6464222C335D2C224F626A656374225D5D7D,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F646563696465647E6C336632716962662F756E646F,'undo',NULL,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F6D61696E2D64622E31,'hold',0x7B226964223A22756E64656369646564222C2263656E7473223A223138343436373434303733373039353531363136222C22647565223A22323032352D30362D30315430303A30303A30302E3030305A222C226C696E6573223A5B5B224BC3A47365222C5B2D302E352C6E756C6C5D5D5D2C226279746573223A5B7B2274797065223A22427566666572222C2264617461223A5B302C3235355D7D2C2241513D3D222C2241673D3D225D2C226F6464223A5B6E756C6C2C302C2261EFBFBDEFBFBD222C5B5B22EFBFBD222C315D5D5D2C222471756F726174653A7479706573223A5B5B5B2263656E7473225D2C22626967696E74225D2C5B5B22647565225D2C2244617465225D2C5B5B226C696E6573222C302C312C315D2C226E756D626572222C224E614E225D2C5B5B226C696E6573222C302C315D2C22536574225D2C5B5B226C696E6573225D2C224D6170225D2C5B5B226279746573222C305D2C22427566666572225D2C5B5B226279746573222C315D2C2255696E74384172726179225D2C5B5B226279746573222C325D2C224172726179427566666572225D2C5B5B226F6464222C305D2C22756E646566696E6564225D2C5B5B226F6464222C315D2C226E756D626572222C222D30225D2C5B5B226F6464222C325D2C22737472696E67222C225C22615C5C75303030305C5C75643830305C22225D2C5B5B226F6464222C332C302C305D2C22737472696E67222C225C225C5C75303030305C22225D2C5B5B226F6464222C335D2C224F626A656374225D5D7D,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F756E646F,'undo',NULL,1748736000000);
/*!40000 ALTER TABLE `quorate_actions` ENABLE KEYS */;
DROP TABLE IF EXISTS `quorate_decisions`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `quorate_decisions` (
  `name` varbinary(700) NOT NULL,
  `decision` longtext CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci NOT NULL,
  `decided_ms` bigint(20) NOT NULL,
  PRIMARY KEY (`name`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_decisions` DISABLE KEYS */;
INSERT INTO `quorate_decisions` VALUES (0x62696C6C696E672F736167612F6572726F722F696E766F6963652F7265747279696E67,'{\"step\":\"mail\",\"isCompensating\":false,\"message\":\"mailbox full\",\"isStuck\":false}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x62696C6C696E672F736167612F6F70656E2F696E766F6963652F7265747279696E67,'{\"input\":{\"cents\":\"18446744073709551616\",\"due\":\"2025-06-01T00:00:00.000Z\",\"lines\":[[\"Käse\",[-0.5,null]]],\"bytes\":[{\"type\":\"Buffer\",\"data\":[0,255]},\"AQ==\",\"Ag==\"],\"odd\":[null,0,\"a��\",[[\"�\",1]]]},\"owner\":\"4be458e2-93b1-4294-9b9b-81e512fa2b2a\",\"steps\":[\"draft\",\"charge\",\"mail\"],\"pivot\":\"charge\",\"$quorate:types\":[[[\"input\",\"cents\"],\"bigint\"],[[\"input\",\"due\"],\"Date\"],[[\"input\",\"lines\",0,1,1],\"number\",\"NaN\"],[[\"input\",\"lines\",0,1],\"Set\"],[[\"input\",\"lines\"],\"Map\"],[[\"input\",\"bytes\",0],\"Buffer\"],[[\"input\",\"bytes\",1],\"Uint8Array\"],[[\"input\",\"bytes\",2],\"ArrayBuffer\"],[[\"input\",\"odd\",0],\"undefined\"],[[\"input\",\"odd\",1],\"number\",\"-0\"],[[\"input\",\"odd\",2],\"string\",\"\\\"a\\\\u0000\\\\ud800\\\"\"],[[\"input\",\"odd\",3,0,0],\"string\",\"\\\"\\\\u0000\\\"\"],[[\"input\",\"odd\",3],\"Object\"]]}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x62696C6C696E672F736167612F6F7665722F696E766F6963652F6162616E646F6E6564,'{\"kind\":\"abandoned\",\"step\":\"charge\",\"reason\":\"abandoned by an operator\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x62696C6C696E672F736167612F73746570732F696E766F6963652F6162616E646F6E65642F636861726765,'{\"kind\":\"abandoned\",\"step\":\"charge\",\"reason\":\"abandoned by an operator\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x62696C6C696E672F736167612F73746570732F696E766F6963652F6162616E646F6E65642F6472616674,'{\"result\":{\"cents\":\"18446744073709551616\",\"due\":\"2025-06-01T00:00:00.000Z\",\"lines\":[[\"Käse\",[-0.5,null]]],\"bytes\":[{\"type\":\"Buffer\",\"data\":[0,255]},\"AQ==\",\"Ag==\"],\"odd\":[null,0,\"a��\",[[\"�\",1]]]},\"owner\":\"ee008460-058e-4f2c-aae6-730b327f1faa\",\"$quorate:types\":[[[\"result\",\"cents\"],\"bigint\"],[[\"result\",\"due\"],\"Date\"],[[\"result\",\"lines\",0,1,1],\"number\",\"NaN\"],[[\"result\",\"lines\",0,1],\"Set\"],[[\"result\",\"lines\"],\"Map\"],[[\"result\",\"bytes\",0],\"Buffer\"],[[\"result\",\"bytes\",1],\"Uint8Array\"],[[\"result\",\"bytes\",2],\"ArrayBuffer\"],[[\"result\",\"odd\",0],\"undefined\"],[[\"result\",\"odd\",1],\"number\",\"-0\"],[[\"result\",\"odd\",2],\"string\",\"\\\"a\\\\u0000\\\\ud800\\\"\"],[[\"result\",\"odd\",3,0,0],\"string\",\"\\\"\\\\u0000\\\"\"],[[\"result\",\"odd\",3],\"Object\"]]}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x62696C6C696E672F736167612F73746570732F696E766F6963652F7265747279696E672F636861726765,'{\"result\":\"7\",\"owner\":\"270907aa-cc1e-45d5-8840-8d4edd295fa7\",\"$quorate:types\":[[[\"result\"],\"bigint\"]]}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x62696C6C696E672F736167612F73746570732F696E766F6963652F7265747279696E672F6472616674,'{\"result\":{\"cents\":\"18446744073709551616\",\"due\":\"2025-06-01T00:00:00.000Z\",\"lines\":[[\"Käse\",[-0.5,null]]],\"bytes\":[{\"type\":\"Buffer\",\"data\":[0,255]},\"AQ==\",\"Ag==\"],\"odd\":[null,0,\"a��\",[[\"�\",1]]]},\"owner\":\"270907aa-cc1e-45d5-8840-8d4edd295fa7\",\"$quorate:types\":[[[\"result\",\"cents\"],\"bigint\"],[[\"result\",\"due\"],\"Date\"],[[\"result\",\"lines\",0,1,1],\"number\",\"NaN\"],[[\"result\",\"lines\",0,1],\"Set\"],[[\"result\",\"lines\"],\"Map\"],[[\"result\",\"bytes\",0],\"Buffer\"],[[\"result\",\"bytes\",1],\"Uint8Array\"],[[\"result\",\"bytes\",2],\"ArrayBuffer\"],[[\"result\",\"odd\",0],\"undefined\"],[[\"result\",\"odd\",1],\"number\",\"-0\"],[[\"result\",\"odd\",2],\"string\",\"\\\"a\\\\u0000\\\\ud800\\\"\"],[[\"result\",\"odd\",3,0,0],\"string\",\"\\\"\\\\u0000\\\"\"],[[\"result\",\"odd\",3],\"Object\"]]}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F61626F72746564,'abort',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F64656369646564,'commit decided~l3f2qibf',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F646563696465647E6C33663271696266,'commit decided~l3f2qibf',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F646F6E65,'commit done~uqhael9c',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F646F6E657E75716861656C3963,'commit done~uqhael9c',1748736000000);
/*!40000 ALTER TABLE `quorate_decisions` ENABLE KEYS */;
DROP TABLE IF EXISTS `quorate_locks`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `quorate_locks` (
  `id` binary(32) NOT NULL,
  `branch` varbinary(150) DEFAULT NULL,
  PRIMARY KEY (`id`),
  KEY `branch` (`branch`),
  CONSTRAINT `quorate_locks_ibfk_1` FOREIGN KEY (`branch`) REFERENCES `quorate_actions` (`branch`) ON DELETE CASCADE
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_locks` DISABLE KEYS */;
INSERT INTO `quorate_locks` VALUES (0x4C072C504FCD03E0DAF4E5F63FAE6A9657B476BDA12F69B4D03126172A019A8B,0x71756F726174652F73686F702F61626F727465647E626271777677767A2F756E646F);
INSERT INTO `quorate_locks` VALUES (0x507F4C72B2F8075939BE1A314A7D754F029A84072AFCEC1ED2917484F1F13042,0x71756F726174652F73686F702F61626F727465647E626271777677767A2F756E646F);
INSERT INTO `quorate_locks` VALUES (0x97337108C2858170DACB06E560A2FCB672A4CA54035F4FDC11DE6A8B0C5F2173,0x71756F726174652F73686F702F61626F727465647E626271777677767A2F756E646F);
INSERT INTO `quorate_locks` VALUES (0x6A2AB0E72B1ECDEFB3175E19C342E3EBD20C826DD30F510596BA6F593F4E6D8D,0x71756F726174652F73686F702F646563696465647E6C336632716962662F756E646F);
INSERT INTO `quorate_locks` VALUES (0x7BBC24A758FE330520961FC7155433A09654D47B897969233A53DDF50A848429,0x71756F726174652F73686F702F646563696465647E6C336632716962662F756E646F);
INSERT INTO `quorate_locks` VALUES (0xC38B5A619FDEE61B1C6CD5E0291919C5F9AEB9DEC56BE6D2C31293960A7949E7,0x71756F726174652F73686F702F646563696465647E6C336632716962662F756E646F);
INSERT INTO `quorate_locks` VALUES (0x3BE7A3F102ADF8B83257D30E3FCFB314F616561628DE803B002E756886B41E9B,0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F756E646F);
INSERT INTO `quorate_locks` VALUES (0x450424329DE5215FA315C2BB8FC804E13A2537E2B86AC14D8F03F9F6FCC1DAF0,0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F756E646F);
INSERT INTO `quorate_locks` VALUES (0xC32B571E7841207FD11A285F4A24CEC28D8F7300D0A2D67F0F01F2AB553BB2FA,0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F756E646F);
/*!40000 ALTER TABLE `quorate_locks` ENABLE KEYS */;
DROP TABLE IF EXISTS `quorate_old_5f3c4f8580d392e4_a862a573db60`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `quorate_old_5f3c4f8580d392e4_a862a573db60` (
  `quorate_number` bigint(20) NOT NULL,
  `quorate_side` enum('old','new') NOT NULL,
  `id` varchar(30) NOT NULL,
  `data` varbinary(2) DEFAULT NULL,
  PRIMARY KEY (`quorate_number`,`quorate_side`),
  CONSTRAINT `quorate_old_5f3c4f8580d392e4_a862a573db60_ibfk_1` FOREIGN KEY (`quorate_number`) REFERENCES `quorate_undo` (`number`) ON DELETE CASCADE
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_old_5f3c4f8580d392e4_a862a573db60` DISABLE KEYS */;
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (4,'new','decided/inserted',NULL);
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (5,'old','decided/updated',0x00FF);
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (5,'new','decided/updated',NULL);
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (6,'old','decided/deleted',0x00FF);
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (7,'new','aborted/inserted',NULL);
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (8,'old','aborted/updated',0x00FF);
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (8,'new','aborted/updated',NULL);
INSERT INTO `quorate_old_5f3c4f8580d392e4_a862a573db60` VALUES (9,'old','aborted/deleted',0x00FF);
/*!40000 ALTER TABLE `quorate_old_5f3c4f8580d392e4_a862a573db60` ENABLE KEYS */;
DROP TABLE IF EXISTS `quorate_undo`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `quorate_undo` (
  `number` bigint(20) NOT NULL AUTO_INCREMENT,
  `branch` varbinary(150) NOT NULL,
  `relation` varchar(64) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci NOT NULL,
  `kind` enum('insert','update','delete') NOT NULL,
  PRIMARY KEY (`number`),
  KEY `branch` (`branch`),
  CONSTRAINT `quorate_undo_ibfk_1` FOREIGN KEY (`branch`) REFERENCES `quorate_actions` (`branch`) ON DELETE CASCADE
) ENGINE=InnoDB AUTO_INCREMENT=13 DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_undo` DISABLE KEYS */;
INSERT INTO `quorate_undo` VALUES (4,0x71756F726174652F73686F702F646563696465647E6C336632716962662F756E646F,'items','insert');
INSERT INTO `quorate_undo` VALUES (5,0x71756F726174652F73686F702F646563696465647E6C336632716962662F756E646F,'items','update');
INSERT INTO `quorate_undo` VALUES (6,0x71756F726174652F73686F702F646563696465647E6C336632716962662F756E646F,'items','delete');
INSERT INTO `quorate_undo` VALUES (7,0x71756F726174652F73686F702F61626F727465647E626271777677767A2F756E646F,'items','insert');
INSERT INTO `quorate_undo` VALUES (8,0x71756F726174652F73686F702F61626F727465647E626271777677767A2F756E646F,'items','update');
INSERT INTO `quorate_undo` VALUES (9,0x71756F726174652F73686F702F61626F727465647E626271777677767A2F756E646F,'items','delete');
INSERT INTO `quorate_undo` VALUES (10,0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F756E646F,'items','insert');
INSERT INTO `quorate_undo` VALUES (11,0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F756E646F,'items','update');
INSERT INTO `quorate_undo` VALUES (12,0x71756F726174652F73686F702F756E646563696465647E7937793479756B6C2F756E646F,'items','delete');
/*!40000 ALTER TABLE `quorate_undo` ENABLE KEYS */;
DROP TABLE IF EXISTS `quorate_undo_items`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `quorate_undo_items` (
  `quorate_number` bigint(20) NOT NULL,
  `quorate_side` enum('old','new') NOT NULL,
  `id` varchar(30) NOT NULL,
  `data` varbinary(2) DEFAULT NULL,
  `note` int(11) DEFAULT NULL,
  PRIMARY KEY (`quorate_number`,`quorate_side`),
  CONSTRAINT `quorate_undo_items_ibfk_1` FOREIGN KEY (`quorate_number`) REFERENCES `quorate_undo` (`number`) ON DELETE CASCADE
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_undo_items` DISABLE KEYS */;
INSERT INTO `quorate_undo_items` VALUES (10,'new','undecided/inserted',NULL,NULL);
INSERT INTO `quorate_undo_items` VALUES (11,'old','undecided/updated',0x00FF,NULL);
INSERT INTO `quorate_undo_items` VALUES (11,'new','undecided/updated',NULL,NULL);
INSERT INTO `quorate_undo_items` VALUES (12,'old','undecided/deleted',0x00FF,NULL);
/*!40000 ALTER TABLE `quorate_undo_items` ENABLE KEYS */;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES' */ ;
/*!50003 DROP PROCEDURE IF EXISTS `quorate_foreign_keys` */;
/*!50003 SET @saved_cs_client      = @@character_set_client */ ;
/*!50003 SET @saved_cs_results     = @@character_set_results */ ;
/*!50003 SET @saved_col_connection = @@collation_connection */ ;
/*!50003 SET character_set_client  = utf8mb4 */ ;
/*!50003 SET character_set_results = utf8mb4 */ ;
/*!50003 SET collation_connection  = utf8mb4_unicode_ci */ ;
DELIMITER ;;
CREATE DEFINER=`root`@`localhost` PROCEDURE `quorate_foreign_keys`(
    relation varchar(64) character set utf8mb3 collate utf8mb3_bin
  )
    READS SQL DATA
select r.constraint_name as name,
      k.table_schema as child_db, k.table_name as child, k.column_name as child_column,
      k.referenced_table_schema as parent_db, k.referenced_table_name as parent,
      k.referenced_column_name as parent_column, database() as db,
      r.delete_rule not in ('RESTRICT', 'NO ACTION')
        or r.update_rule not in ('RESTRICT', 'NO ACTION') as cascades
    from information_schema.referential_constraints r join information_schema.key_column_usage k
      on k.table_schema = r.constraint_schema and k.table_name = r.table_name
        and k.constraint_name = r.constraint_name and k.referenced_table_name is not null
    where r.constraint_schema not in ('information_schema', 'mysql', 'performance_schema', 'sys') and k.table_schema not in ('information_schema', 'mysql', 'performance_schema', 'sys')
      and (r.constraint_schema = database() and r.table_name = relation
        or r.unique_constraint_schema = database() and r.referenced_table_name = relation)
    order by k.ordinal_position
;;
DELIMITER ;
/*!50003 SET sql_mode              = @saved_sql_mode */ ;
/*!50003 SET character_set_client  = @saved_cs_client */ ;
/*!50003 SET character_set_results = @saved_cs_results */ ;
/*!50003 SET collation_connection  = @saved_col_connection */ ;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES' */ ;
/*!50003 DROP PROCEDURE IF EXISTS `quorate_lock` */;
/*!50003 SET @saved_cs_client      = @@character_set_client */ ;
/*!50003 SET @saved_cs_results     = @@character_set_results */ ;
/*!50003 SET @saved_col_connection = @@collation_connection */ ;
/*!50003 SET character_set_client  = utf8mb4 */ ;
/*!50003 SET character_set_results = utf8mb4 */ ;
/*!50003 SET collation_connection  = utf8mb4_unicode_ci */ ;
DELIMITER ;;
CREATE DEFINER=`root`@`localhost` PROCEDURE `quorate_lock`(
    relation varchar(64) character set utf8mb4, wanted binary(32)
  )
    MODIFIES SQL DATA
begin
    declare holder varbinary(150);
    declare refusal varchar(128) character set utf8mb4;
    insert into quorate_locks (id, branch) values (wanted, @quorate_branch)
      on duplicate key update quorate_locks.id = quorate_locks.id;
    select branch into holder from quorate_locks where id = wanted for update;
    if holder is null then
      delete from quorate_locks where id = wanted;
    elseif not (holder <=> @quorate_branch) then
      set refusal = left(concat('a row of ', relation, ' is locked by the transaction ', holder), 128);
      signal sqlstate 'HY000' set mysql_errno = 1205, message_text = refusal;
    end if;
  end
;;
DELIMITER ;
/*!50003 SET sql_mode              = @saved_sql_mode */ ;
/*!50003 SET character_set_client  = @saved_cs_client */ ;
/*!50003 SET character_set_results = @saved_cs_results */ ;
/*!50003 SET collation_connection  = @saved_col_connection */ ;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES' */ ;
/*!50003 DROP PROCEDURE IF EXISTS `quorate_triggers` */;
/*!50003 SET @saved_cs_client      = @@character_set_client */ ;
/*!50003 SET @saved_cs_results     = @@character_set_results */ ;
/*!50003 SET @saved_col_connection = @@collation_connection */ ;
/*!50003 SET character_set_client  = utf8mb4 */ ;
/*!50003 SET character_set_results = utf8mb4 */ ;
/*!50003 SET collation_connection  = utf8mb4_unicode_ci */ ;
DELIMITER ;;
CREATE DEFINER=`root`@`localhost` PROCEDURE `quorate_triggers`(
    relation varchar(64) character set utf8mb3 collate utf8mb3_bin
  )
    READS SQL DATA
select trigger_name as name,
      event_manipulation as event, action_statement as body, cast(created as char) as created
    from information_schema.triggers
    where event_object_schema = database() and event_object_table = relation order by 1
;;
DELIMITER ;
/*!50003 SET sql_mode              = @saved_sql_mode */ ;
/*!50003 SET character_set_client  = @saved_cs_client */ ;
/*!50003 SET character_set_results = @saved_cs_results */ ;
/*!50003 SET collation_connection  = @saved_col_connection */ ;
/*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */;

/*!40101 SET SQL_MODE=@OLD_SQL_MODE */;
/*!40014 SET FOREIGN_KEY_CHECKS=@OLD_FOREIGN_KEY_CHECKS */;
/*!40014 SET UNIQUE_CHECKS=@OLD_UNIQUE_CHECKS */;
/*!40101 SET CHARACTER_SET_CLIENT=@OLD_CHARACTER_SET_CLIENT */;
/*!40101 SET CHARACTER_SET_RESULTS=@OLD_CHARACTER_SET_RESULTS */;
/*!40101 SET COLLATION_CONNECTION=@OLD_COLLATION_CONNECTION */;
/*!40111 SET SQL_NOTES=@OLD_SQL_NOTES */;

-- A dump omits prepared transactions. These have the IDs that the release gave them.
XA START 'n4b07rmo0shop/undecided~y7y4yukl/main-db'; insert into orders values ('undecided'); XA END 'n4b07rmo0shop/undecided~y7y4yukl/main-db'; XA PREPARE 'n4b07rmo0shop/undecided~y7y4yukl/main-db';
connect
XA START 'n4b07rmo0shop/decided~l3f2qibf/main-db'; insert into orders values ('decided'); XA END 'n4b07rmo0shop/decided~l3f2qibf/main-db'; XA PREPARE 'n4b07rmo0shop/decided~l3f2qibf/main-db';
connect
XA START 'n4b07rmo0shop/aborted~bbqwvwvz/main-db'; insert into orders values ('aborted'); XA END 'n4b07rmo0shop/aborted~bbqwvwvz/main-db'; XA PREPARE 'n4b07rmo0shop/aborted~bbqwvwvz/main-db';
connect
