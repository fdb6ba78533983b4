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
DROP TABLE IF EXISTS `holds`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `holds` (
  `id` varchar(30) NOT NULL,
  `count` int(11) DEFAULT NULL,
  `state` varchar(30) DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `holds` DISABLE KEYS */;
INSERT INTO `holds` VALUES ('aborted',2,'held');
INSERT INTO `holds` VALUES ('decided',2,'held');
INSERT INTO `holds` VALUES ('done',2,'confirmed');
INSERT INTO `holds` VALUES ('undecided',2,'held');
/*!40000 ALTER TABLE `holds` ENABLE KEYS */;
DROP TABLE IF EXISTS `items`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `items` (
  `id` varchar(30) NOT NULL,
  `dish` varchar(30) DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `items` DISABLE KEYS */;
INSERT INTO `items` VALUES ('aborted/inserted','tea');
INSERT INTO `items` VALUES ('aborted/updated','soup');
INSERT INTO `items` VALUES ('decided/inserted','tea');
INSERT INTO `items` VALUES ('decided/updated','soup');
INSERT INTO `items` VALUES ('done/inserted','tea');
INSERT INTO `items` VALUES ('done/updated','soup');
INSERT INTO `items` VALUES ('undecided/inserted','tea');
INSERT INTO `items` VALUES ('undecided/updated','soup');
/*!40000 ALTER TABLE `items` ENABLE KEYS */;
/*!50003 SET @saved_cs_client      = @@character_set_client */ ;
/*!50003 SET @saved_cs_results     = @@character_set_results */ ;
/*!50003 SET @saved_col_connection = @@collation_connection */ ;
/*!50003 SET character_set_client  = utf8mb4 */ ;
/*!50003 SET character_set_results = utf8mb4 */ ;
/*!50003 SET collation_connection  = utf8mb4_unicode_ci */ ;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO' */ ;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 trigger `quorate_items_insert` after insert on `items` for each row begin
      if not (@quorate_branch <=> 'undo') then
        if new.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(new.`id`)))), 256))); end if;
        if @quorate_branch is not null then
          insert into quorate_undo (branch, relation, kind)
            values (@quorate_branch, 'items', 'insert');
          insert into `quorate_undo_items` values (last_insert_id(), 'new', new.`id`, new.`dish`);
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
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO' */ ;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 trigger `quorate_items_update` after update on `items` for each row begin
      if not (@quorate_branch <=> 'undo') then
        if old.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(old.`id`)))), 256))); end if;
if not (old.`id` <=> new.`id`) then if new.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(new.`id`)))), 256))); end if; end if;
        if @quorate_branch is not null then
          insert into quorate_undo (branch, relation, kind)
            values (@quorate_branch, 'items', 'update');
          insert into `quorate_undo_items` values (last_insert_id(), 'old', old.`id`, old.`dish`);
insert into `quorate_undo_items` values (last_insert_id(), 'new', new.`id`, new.`dish`);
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
/*!50003 SET sql_mode              = 'NO_AUTO_VALUE_ON_ZERO' */ ;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 trigger `quorate_items_delete` after delete on `items` for each row begin
      if not (@quorate_branch <=> 'undo') then
        if old.`id` is not null then call quorate_lock('items', unhex(sha2(concat_ws(' ', hex('items'), '5052494d415259', hex(weight_string(rtrim(old.`id`)))), 256))); end if;
        if @quorate_branch is not null then
          insert into quorate_undo (branch, relation, kind)
            values (@quorate_branch, 'items', 'delete');
          insert into `quorate_undo_items` values (last_insert_id(), 'old', old.`id`, old.`dish`);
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
  PRIMARY KEY (`branch`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_actions` DISABLE KEYS */;
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F6469726563742E31,'hold',0x7B226964223A2261626F72746564222C22636F756E74223A327D,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F756E646F,'undo',NULL,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F6469726563742E31,'hold',0x7B226964223A2264656369646564222C22636F756E74223A327D,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F756E646F,'undo',NULL,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F6469726563742E31,'hold',0x7B226964223A22756E64656369646564222C22636F756E74223A327D,1748736000000);
INSERT INTO `quorate_actions` VALUES (0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F756E646F,'undo',NULL,1748736000000);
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
INSERT INTO `quorate_decisions` VALUES (0x73686F702F61626F72746564,'abort',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F64656369646564,'commit decided~66jzl7sq',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F646563696465647E36366A7A6C377371,'commit decided~66jzl7sq',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F646F6E65,'commit done~mzhi0bug',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x73686F702F646F6E657E6D7A686930627567,'commit done~mzhi0bug',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F636C61696D732F747269702F636F6D70656E736174696E672F31,'12ea10fb-d105-4033-81da-f01b0bb60f27',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F636C61696D732F747269702F6F70656E2F31,'fe5625c1-9bfa-4401-a457-21264e3bd327',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F636C61696D732F747269702F706173742D7069766F742F31,'d20b9670-06bb-434f-a37c-c36915fe93da',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F6F70656E2F747269702F636F6D70656E736174696E67,'{\"input\":{\"to\":\"Riga\",\"cents\":800},\"owner\":\"8fa98aaa-809c-4318-a856-df17e22f6980\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F6F70656E2F747269702F6F70656E,'{\"input\":{\"to\":\"Rome\",\"cents\":200},\"owner\":\"90d1edc0-1c23-4acf-964a-b6d88c3a42f1\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F6F70656E2F747269702F706173742D7069766F74,'{\"input\":{\"to\":\"Bern\",\"cents\":300},\"owner\":\"41343edd-b5cb-4977-afe4-6917cc4d1964\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F6F7665722F747269702F66696E6973686564,'{\"kind\":\"finished\",\"results\":{\"hotel\":\"old hotel for Köln\",\"flight\":\"old flight for Köln\",\"charge\":\"old charge for Köln\",\"mail\":\"old mail for Köln\"}}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F6F7665722F747269702F756E646F6E65,'{\"kind\":\"undone\",\"step\":\"charge\",\"reason\":\"card declined\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F636F6D70656E736174696E672F636861726765,'{\"failure\":\"card declined\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F636F6D70656E736174696E672F666C69676874,'{\"result\":\"old flight for Riga\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F636F6D70656E736174696E672F686F74656C,'{\"result\":\"old hotel for Riga\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F66696E69736865642F636861726765,'{\"result\":\"old charge for Köln\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F66696E69736865642F666C69676874,'{\"result\":\"old flight for Köln\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F66696E69736865642F686F74656C,'{\"result\":\"old hotel for Köln\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F66696E69736865642F6D61696C,'{\"kind\":\"finished\",\"results\":{\"hotel\":\"old hotel for Köln\",\"flight\":\"old flight for Köln\",\"charge\":\"old charge for Köln\",\"mail\":\"old mail for Köln\"}}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F6F70656E2F686F74656C,'{\"result\":\"old hotel for Rome\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F706173742D7069766F742F636861726765,'{\"result\":\"old charge for Bern\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F706173742D7069766F742F666C69676874,'{\"result\":\"old flight for Bern\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F706173742D7069766F742F686F74656C,'{\"result\":\"old hotel for Bern\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F756E646F6E652F636861726765,'{\"failure\":\"card declined\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F756E646F6E652F666C69676874,'{\"result\":\"old flight for Oslo\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F73746570732F747269702F756E646F6E652F686F74656C,'{\"result\":\"old hotel for Oslo\"}',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F756E646F6E652F747269702F636F6D70656E736174696E672F636861726765,'undone',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F756E646F6E652F747269702F636F6D70656E736174696E672F666C69676874,'undone',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F756E646F6E652F747269702F756E646F6E652F636861726765,'undone',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F756E646F6E652F747269702F756E646F6E652F666C69676874,'undone',1748736000000);
INSERT INTO `quorate_decisions` VALUES (0x74726176656C2F736167612F756E646F6E652F747269702F756E646F6E652F686F74656C,'undone',1748736000000);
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
INSERT INTO `quorate_locks` VALUES (0x4C072C504FCD03E0DAF4E5F63FAE6A9657B476BDA12F69B4D03126172A019A8B,0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F756E646F);
INSERT INTO `quorate_locks` VALUES (0x507F4C72B2F8075939BE1A314A7D754F029A84072AFCEC1ED2917484F1F13042,0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F756E646F);
INSERT INTO `quorate_locks` VALUES (0x97337108C2858170DACB06E560A2FCB672A4CA54035F4FDC11DE6A8B0C5F2173,0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F756E646F);
INSERT INTO `quorate_locks` VALUES (0x6A2AB0E72B1ECDEFB3175E19C342E3EBD20C826DD30F510596BA6F593F4E6D8D,0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F756E646F);
INSERT INTO `quorate_locks` VALUES (0x7BBC24A758FE330520961FC7155433A09654D47B897969233A53DDF50A848429,0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F756E646F);
INSERT INTO `quorate_locks` VALUES (0xC38B5A619FDEE61B1C6CD5E0291919C5F9AEB9DEC56BE6D2C31293960A7949E7,0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F756E646F);
INSERT INTO `quorate_locks` VALUES (0x3BE7A3F102ADF8B83257D30E3FCFB314F616561628DE803B002E756886B41E9B,0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F756E646F);
INSERT INTO `quorate_locks` VALUES (0x450424329DE5215FA315C2BB8FC804E13A2537E2B86AC14D8F03F9F6FCC1DAF0,0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F756E646F);
INSERT INTO `quorate_locks` VALUES (0xC32B571E7841207FD11A285F4A24CEC28D8F7300D0A2D67F0F01F2AB553BB2FA,0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F756E646F);
/*!40000 ALTER TABLE `quorate_locks` ENABLE KEYS */;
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
INSERT INTO `quorate_undo` VALUES (4,0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F756E646F,'items','insert');
INSERT INTO `quorate_undo` VALUES (5,0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F756E646F,'items','update');
INSERT INTO `quorate_undo` VALUES (6,0x71756F726174652F73686F702F646563696465647E36366A7A6C3773712F756E646F,'items','delete');
INSERT INTO `quorate_undo` VALUES (7,0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F756E646F,'items','insert');
INSERT INTO `quorate_undo` VALUES (8,0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F756E646F,'items','update');
INSERT INTO `quorate_undo` VALUES (9,0x71756F726174652F73686F702F61626F727465647E3861326A776A33612F756E646F,'items','delete');
INSERT INTO `quorate_undo` VALUES (10,0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F756E646F,'items','insert');
INSERT INTO `quorate_undo` VALUES (11,0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F756E646F,'items','update');
INSERT INTO `quorate_undo` VALUES (12,0x71756F726174652F73686F702F756E646563696465647E3165736D727470332F756E646F,'items','delete');
/*!40000 ALTER TABLE `quorate_undo` ENABLE KEYS */;
DROP TABLE IF EXISTS `quorate_undo_items`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `quorate_undo_items` (
  `quorate_number` bigint(20) NOT NULL,
  `quorate_side` enum('old','new') NOT NULL,
  `id` varchar(30) NOT NULL,
  `dish` varchar(30) DEFAULT NULL,
  PRIMARY KEY (`quorate_number`,`quorate_side`),
  CONSTRAINT `quorate_undo_items_ibfk_1` FOREIGN KEY (`quorate_number`) REFERENCES `quorate_undo` (`number`) ON DELETE CASCADE
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

/*!40000 ALTER TABLE `quorate_undo_items` DISABLE KEYS */;
INSERT INTO `quorate_undo_items` VALUES (4,'new','decided/inserted','tea');
INSERT INTO `quorate_undo_items` VALUES (5,'old','decided/updated','Käse');
INSERT INTO `quorate_undo_items` VALUES (5,'new','decided/updated','soup');
INSERT INTO `quorate_undo_items` VALUES (6,'old','decided/deleted',NULL);
INSERT INTO `quorate_undo_items` VALUES (7,'new','aborted/inserted','tea');
INSERT INTO `quorate_undo_items` VALUES (8,'old','aborted/updated','Käse');
INSERT INTO `quorate_undo_items` VALUES (8,'new','aborted/updated','soup');
INSERT INTO `quorate_undo_items` VALUES (9,'old','aborted/deleted',NULL);
INSERT INTO `quorate_undo_items` VALUES (10,'new','undecided/inserted','tea');
INSERT INTO `quorate_undo_items` VALUES (11,'old','undecided/updated','Käse');
INSERT INTO `quorate_undo_items` VALUES (11,'new','undecided/updated','soup');
INSERT INTO `quorate_undo_items` VALUES (12,'old','undecided/deleted',NULL);
/*!40000 ALTER TABLE `quorate_undo_items` ENABLE KEYS */;
/*!50003 SET @saved_sql_mode       = @@sql_mode */ ;
/*!50003 SET sql_mode              = 'IGNORE_SPACE,STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION' */ ;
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
/*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */;

/*!40101 SET SQL_MODE=@OLD_SQL_MODE */;
/*!40014 SET FOREIGN_KEY_CHECKS=@OLD_FOREIGN_KEY_CHECKS */;
/*!40014 SET UNIQUE_CHECKS=@OLD_UNIQUE_CHECKS */;
/*!40101 SET CHARACTER_SET_CLIENT=@OLD_CHARACTER_SET_CLIENT */;
/*!40101 SET CHARACTER_SET_RESULTS=@OLD_CHARACTER_SET_RESULTS */;
/*!40101 SET COLLATION_CONNECTION=@OLD_COLLATION_CONNECTION */;
/*!40111 SET SQL_NOTES=@OLD_SQL_NOTES */;

-- A dump omits prepared transactions. These have the ids that the release gave them.
XA START X'6e34623037726d6f3073686f702f756e646563696465647e3165736d727470332f646972656374'; insert into orders values ('undecided'); XA END X'6e34623037726d6f3073686f702f756e646563696465647e3165736d727470332f646972656374'; XA PREPARE X'6e34623037726d6f3073686f702f756e646563696465647e3165736d727470332f646972656374';
connect
XA START X'6e34623037726d6f3073686f702f646563696465647e36366a7a6c3773712f646972656374'; insert into orders values ('decided'); XA END X'6e34623037726d6f3073686f702f646563696465647e36366a7a6c3773712f646972656374'; XA PREPARE X'6e34623037726d6f3073686f702f646563696465647e36366a7a6c3773712f646972656374';
connect
XA START X'6e34623037726d6f3073686f702f61626f727465647e3861326a776a33612f646972656374'; insert into orders values ('aborted'); XA END X'6e34623037726d6f3073686f702f61626f727465647e3861326a776a33612f646972656374'; XA PREPARE X'6e34623037726d6f3073686f702f61626f727465647e3861326a776a33612f646972656374';
connect
