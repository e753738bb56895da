using Gossip.Actors;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>Makes calls that an accident may fail.</summary>
internal static class Calls
{
    /// <summary>Returns the node's error, or null. Any other exception fails the run.</summary>
    public static async Task<GossipException?> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return null;
        }
        catch (GossipException e)
        {
            return e;
        }
    }

    /// <summary>Describes the result of a call for the trace.</summary>
    public static string Result(this GossipException? error) => error?.Code ?? "ok";

    /// <summary>Like <see cref="KeepRunning"/>, for work that only a local fault may fail.
    /// </summary>
    public static void KeepRunningReliably(this Instance instance, string name, Func<Task> work) =>
        instance.KeepRunning(name, async () =>
        {
            try
            {
                await work();
            }
            catch (GossipException e)
            {
                instance.CheckCause(name, e);
                throw;
            }
        });

    /// <summary>
    /// Like <see cref="KeepRunningReliably"/>, for a subscription, which must wait through a full
    /// disk and through an outage of the database.
    /// </summary>
    public static void KeepReading(this Instance instance, string name, Func<Task> read) =>
        instance.KeepRunningReliably(name, async () =>
        {
            try
            {
                await read();
            }
            catch (GossipException e) when (e.InnerException is StoreException
            {
                Fault: StoreFault.Io or StoreFault.Full,
                IsPermanent: false,
            })
            {
                throw new InvalidOperationException($"The {name} did not wait for its store.", e);
            }
        });

    /// <summary>Keeps a reader or a worker running until the instance stops.</summary>
    public static void KeepRunning(this Instance instance, string name, Func<Task> work) =>
        instance.Start(async () =>
        {
            while (await TryAsync(work) is { } error && instance.IsServing)
            {
                instance.Note($"{name} failed: {error.Code}");
                await instance.DelayAsync(3.Seconds());
            }
        });
}
