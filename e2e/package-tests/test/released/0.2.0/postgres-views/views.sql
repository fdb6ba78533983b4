


SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;


CREATE TABLE public.quorate_stream_views (
    name text NOT NULL,
    epoch bigint NOT NULL,
    outputs regclass[] NOT NULL,
    lsn pg_lsn NOT NULL,
    as_of timestamp with time zone
);



CREATE TABLE public.t (
    v integer NOT NULL
);

ALTER TABLE ONLY public.t REPLICA IDENTITY FULL;



CREATE TABLE public.total (
    v integer
);



INSERT INTO public.quorate_stream_views VALUES ('totals', 1799160179901000, '{public.total}', '0/152F0E8', '2027-01-05 14:43:00.18543+00');



INSERT INTO public.t VALUES (1);
INSERT INTO public.t VALUES (2);



INSERT INTO public.total VALUES (3);



ALTER TABLE ONLY public.quorate_stream_views
    ADD CONSTRAINT quorate_stream_views_pkey PRIMARY KEY (name);



CREATE PUBLICATION totals WITH (publish = 'insert, update, delete, truncate', publish_via_partition_root = true);



COMMENT ON PUBLICATION totals IS 'Created by postgresChanges of @quorate/stream';



ALTER PUBLICATION totals ADD TABLE ONLY public.t;




