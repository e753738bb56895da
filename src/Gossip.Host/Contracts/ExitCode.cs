using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Contracts;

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
        "SIGTERM, SIGINT and SIGHUP shut the node down cleanly: it finishes its writes, tells its "
        + "peers and leaves the cluster. It exits with 0 after a clean shutdown, 1 if it cannot "
        + "start or its files were removed, 5 if times.stop-timeout passed first, and 130 after a "
        + "second SIGINT or SIGTERM. With mqtt.reload-on-sighup, SIGHUP reloads files instead.";

    public const string Explanation =
        "Exit codes: 0 success, 1 the operation or check failed, 2 invalid usage or settings,\n"
        + "3 no node is reachable, 4 the node refused the request.";

    /// <summary>
    /// Exit code of a command that was answered with this status: 2 for an invalid request, 4 when
    /// the node refused or failed.
    /// </summary>
    public static int OfStatus(int status) =>
        status == StatusCodes.Status400BadRequest ? Usage : Refused;

    /// <summary>Exit code of a node that could not start.</summary>
    public static int AtStart(string code) =>
        ErrorCodes.StatusOf(code) is StatusCodes.Status400BadRequest
            or StatusCodes.Status409Conflict
            ? Usage
            : Failed;
}
