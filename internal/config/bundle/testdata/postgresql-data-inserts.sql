--
-- PostgreSQL database dump
--

\restrict 3xu788MGirqjqGG1JIML0jqRo3hfzffeZOSa2K5Bl1QhaszxSKrGRuzLXKepiYI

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

--
-- Data for Name: config_info; Type: TABLE DATA; Schema: public; Owner: postgres
--

INSERT INTO public.config_info (id, data_id, group_id, content, md5, tenant_id) VALUES (1, 'a.yaml', 'G', 'id: ^\d{4}$ # it''s C:\new', NULL, '') ON CONFLICT DO NOTHING;


--
-- PostgreSQL database dump complete
--

\unrestrict 3xu788MGirqjqGG1JIML0jqRo3hfzffeZOSa2K5Bl1QhaszxSKrGRuzLXKepiYI

