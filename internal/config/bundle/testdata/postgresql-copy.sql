--
-- PostgreSQL database dump
--

\restrict n0Ee0SBwsJ3XAnvLv0686jVX94h3jVHrXtzh3HkddTh5B461hpQpO7WvEu0Drut

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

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

--
-- Name: config_info; Type: TABLE; Schema: public; Owner: postgres
--

CREATE TABLE public.config_info (
    id bigint NOT NULL,
    data_id character varying(255),
    group_id character varying(128),
    content text,
    md5 character varying(32),
    tenant_id character varying(128)
);


ALTER TABLE public.config_info OWNER TO postgres;

--
-- Data for Name: config_info; Type: TABLE DATA; Schema: public; Owner: postgres
--

COPY public.config_info (id, data_id, group_id, content, md5, tenant_id) FROM stdin;
1	a.yaml	G	id: ^\\d{4}$ # it's C:\\new	\N	
\.


--
-- Name: config_info config_info_pkey; Type: CONSTRAINT; Schema: public; Owner: postgres
--

ALTER TABLE ONLY public.config_info
    ADD CONSTRAINT config_info_pkey PRIMARY KEY (id);


--
-- PostgreSQL database dump complete
--

\unrestrict n0Ee0SBwsJ3XAnvLv0686jVX94h3jVHrXtzh3HkddTh5B461hpQpO7WvEu0Drut

