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
CREATE TABLE public.quorate_outbox (
    id bigint NOT NULL,
    topic text NOT NULL,
    body json NOT NULL,
    CONSTRAINT not_within_postgres_undo CHECK ((COALESCE(current_setting('quorate.branch'::text, true), ''::text) = ''::text))
);
ALTER TABLE public.quorate_outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.quorate_outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
INSERT INTO public.quorate_outbox OVERRIDING SYSTEM VALUE VALUES (2, 'ordered', '{"item":2,"dish":"Käse"}');
INSERT INTO public.quorate_outbox OVERRIDING SYSTEM VALUE VALUES (3, 'paid', '[1,null]');
INSERT INTO public.quorate_outbox OVERRIDING SYSTEM VALUE VALUES (4, 'note', '"it''s late"');
SELECT pg_catalog.setval('public.quorate_outbox_id_seq', 4, true);
ALTER TABLE ONLY public.quorate_outbox
    ADD CONSTRAINT quorate_outbox_pkey PRIMARY KEY (id);
