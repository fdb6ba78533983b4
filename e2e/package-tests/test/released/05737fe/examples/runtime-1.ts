import { seededRandom, systemClock } from "@quorate/runtime";

const random = seededRandom("2026-11-21").fork("elections");
const delayMs = 5 + 5 * random.next();
const startedAt = systemClock.now();
await new Promise<void>((resolve) => systemClock.setTimer(delayMs, resolve));
console.log(`waited ${Math.round(systemClock.now() - startedAt)} ms`);
