CREATE ROLE anonymous;
