import { instrument } from "@quorate/opentelemetry";

const stopRecording = instrument({ recordKeys: false });
console.log("recording"); // Start your SDK and your application here.
stopRecording();
