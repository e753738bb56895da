using Gossip.Actors.Hosting;
using Gossip.NodeSimulation;

if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
{
    Console.Error.WriteLine("The simulation needs 64-bit Linux, whose disks it imitates.");
    return 2;
}

if (args is not [Worker.Argument, var directory])
{
    return CommandLine.Invoke(args);
}

HashHooks.FixSeeds();
await Worker.RunAsync(directory);

// A simulated instance that has lost its seat is no failure of this process.
FailureExit.Forget();
return 0;
