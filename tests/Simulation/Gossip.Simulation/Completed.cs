namespace Gossip.Simulation;

/// <summary>Takes the results of tasks that use only the memory store, and so have ended.</summary>
internal static class Completed
{
    public static T Done<T>(Task<T> task) => task.GetAwaiter().GetResult();

    public static void Done(Task task) => task.GetAwaiter().GetResult();
}
