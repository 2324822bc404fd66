import { AUTHORITY, CERTIFICATE, ETCD_LISTENERS, KvdCluster, NODES } from "./kvd-cluster.ts";
import { eventually, type Site } from "./site.ts";

const ROUTER = "traefik/http/routers/a";

/** Traefik follows a route that kvcli writes, changes and deletes, while each node dies once. */
export async function checkTraefik(site: Site): Promise<void> {
  const kvd = await KvdCluster.start(site);
  const route = (host: string) => kvd.run(`kvcli put ${ROUTER}/rule Host(\`${host}\`)`);
  await kvd.run(`kvcli mput ${ROUTER}/service=ping@internal traefik/http/middlewares/unused/compress=true`);
  await route("first.example");
  const tls = { ca: AUTHORITY, cert: CERTIFICATE, key: CERTIFICATE };
  const settings = {
    global: { checkNewVersion: false, sendAnonymousUsage: false },
    entryPoints: { web: { address: "127.0.0.1:8000" } },
    ping: { manualRouting: true },
    providers: { etcd: { endpoints: ETCD_LISTENERS, tls } },
  };
  site.write("traefik.yaml", JSON.stringify(settings));
  const traefik = site.start("apps", "traefik", "traefik --configfile=traefik.yaml");
  const answers = (host: string, status: number) =>
    eventually(`Traefik answers ${status} for ${host}`, async () => {
      traefik.demandRunning();
      return (await site.httpStatus(`--header Host:${host} http://127.0.0.1:8000/`)) === status;
    });
  await answers("first.example", 200);
  site.say("Traefik serves a route from kvd");
  for (const node of NODES) {
    await kvd.kill(node);
    await route(`${node}.example`);
    await answers(`${node}.example`, 200);
    await kvd.startNode(node);
  }
  site.say("it followed a change while each of the nodes was dead");
  await kvd.run(`kvcli del --prefix ${ROUTER}/ --yes`);
  await answers("n3.example", 404);
  site.say("it dropped the deleted route");
}
