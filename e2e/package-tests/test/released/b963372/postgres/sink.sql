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
CREATE TABLE public.orders (
    id integer,
    dish text
);
CREATE TABLE public.quorate_stream_progress (
    sink text NOT NULL,
    subtask integer NOT NULL,
    run text NOT NULL,
    checkpoint bigint NOT NULL,
    noted_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.quorate_stream_progress_rows (
    run text NOT NULL,
    part integer NOT NULL,
    records bytea NOT NULL
);
INSERT INTO public.orders VALUES (1, 'dish 1');
INSERT INTO public.orders VALUES (2, 'dish 2');
INSERT INTO public.orders VALUES (3, 'dish 3');
INSERT INTO public.quorate_stream_progress VALUES ('postgres', 0, 'fwfnya1nh', 1, '2026-12-26 04:32:08.083425+00');
INSERT INTO public.quorate_stream_progress_rows VALUES ('i9u2xvjw1', 0, '\xff0f41036f22026964490822046469736822066469736820347b026f22026964490a22046469736822066469736820357b026f22026964490c22046469736822066469736820367b02240003');
ALTER TABLE ONLY public.quorate_stream_progress
    ADD CONSTRAINT quorate_stream_progress_pkey PRIMARY KEY (sink, subtask, run);
ALTER TABLE ONLY public.quorate_stream_progress_rows
    ADD CONSTRAINT quorate_stream_progress_rows_pkey PRIMARY KEY (run, part);
