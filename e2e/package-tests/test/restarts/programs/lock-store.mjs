import { createPostgresStore } from "@quorate/distributed-lock/postgres";
import pg from "pg";

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
export const store = createPostgresStore(pool, { failover: "none" });
