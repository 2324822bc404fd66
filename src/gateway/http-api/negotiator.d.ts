/** The part of negotiator that kvd uses. The package has no types. */
declare module "negotiator" {
  class Negotiator {
    constructor(request: { readonly headers: { readonly accept: string } });
    mediaType(offered: readonly string[]): string | undefined;
  }
  export = Negotiator;
}
