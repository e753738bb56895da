namespace Gossip.Host.Commands;

/// <summary>Exit codes of all commands. Stable: scripts branch on them.</summary>
internal static class ExitCode
{
    public const int Done = 0;

    /// <summary>The answer is "no", or what was asked failed.</summary>
    public const int Failed = 1;

    public const int Usage = 2;

    /// <summary>Of a diagnosis: no cause is found.</summary>
    public const int Unknown = 2;

    public const int Unreachable = 3;

    public const int Refused = 4;

    /// <summary>The stop timeout passed before a node had finished everything.</summary>
    public const int Unfinished = 5;

    /// <summary>128 + SIGINT: a second signal ended the process at once.</summary>
    public const int Aborted = 130;

    public const string OfNode =
        "SIGTERM, SIGINT and SIGHUP stop the node in order: it finishes what it writes, tells its "
        + "peers and leaves the cluster. Exit codes: 0 stopped in order, 1 it could not start, "
        + "or a file of its data directory was removed or replaced while it ran, "
        + "2 usage or configuration, 5 times.stop-timeout passed before everything was finished, "
        + "130 stopped at once by a second SIGINT or SIGTERM.";

    public const string Explanation =
        "Exit codes: 0 done, 1 the answer is no or it failed, 2 usage or configuration, "
        + "3 no node could be reached, 4 the node refused.";
}
