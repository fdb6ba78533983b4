import { resolveEndpoints } from "@quorate/load-balancer/dns";

const resolver = {
  // leave it out to ask the system's DNS
  resolve4: async () => ["10.0.0.1", "10.0.0.2"],
  resolve6: async () => [],
  resolveSrv: async () => [],
};
for await (const endpoints of resolveEndpoints({ name: "orders", port: 80 }, { resolver })) {
  console.log(endpoints.map(({ url }) => url));
  break;
}
