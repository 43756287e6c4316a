// The build takes this grammar from the WebJar. It adds itself to Prism.languages, and exports nothing.
export {};
