// Types of the module that the build takes from the WebJar. package.json names the same version as the POM.
import uPlot from 'uplot';

export default uPlot;
