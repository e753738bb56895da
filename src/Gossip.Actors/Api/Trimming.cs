namespace Gossip.Actors.Api;

/// <summary>
/// Detects that the trimmer has removed code from this library. Akka.NET creates types by name, and
/// settings are bound by reflection, so a trimmed node would fail with an unrelated error.
/// </summary>
internal static class Trimming
{
    /// <summary>Only Akka.NET calls the constructor of this type, which a trimmer cannot see.
    /// </summary>
    private static string CreatedByName =>
        string.Join('.', "Gossip.Actors.Network.Remoting", "GossipActorRefProvider");

    /// <exception cref="GossipException">system-unfit.</exception>
    public static void ThrowIfTrimmed()
    {
        // The trimmer would keep the constructor for typeof, or for a constant name.
        var type = typeof(Trimming).Assembly.GetType(CreatedByName);
        if (type?.GetConstructors() is null or [])
        {
            throw new GossipException(
                "system-unfit",
                "Gossip does not support trimming or Native AOT, because it and Akka.NET use "
                + "reflection. Publish the application without PublishTrimmed and PublishAot. "
                + "PublishSingleFile and PublishReadyToRun are supported.");
        }
    }
}
