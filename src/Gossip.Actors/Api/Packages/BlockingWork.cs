namespace Gossip.Actors.Api.Packages;

/// <summary>Runs work of a package that would occupy the thread pool for too long.</summary>
internal static class BlockingWork
{
    /// <summary>Repeats a step on another thread until it returns false.</summary>
    public static void Start(Func<bool> step) =>
        SystemServices.Current.StartLoop(() => step() ? TimeSpan.Zero : null);
}
