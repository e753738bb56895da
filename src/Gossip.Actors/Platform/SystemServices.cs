using System.Security.Cryptography;

namespace Gossip.Actors.Platform;

/// <summary>
/// What a node gets from the operating system and cannot repeat: randomness, threads, and the
/// identities of files. A simulation runs all nodes on one thread, and gives that thread the
/// services of the node whose turn it is. No setting or public member can replace them.
/// </summary>
internal class SystemServices
{
    private static readonly SystemServices Real = new();

    public static SystemServices Current => Replacement ?? Real;

    /// <summary>The services of the calling thread; null for the real ones.</summary>
    [field: ThreadStatic]
    public static SystemServices? Replacement { get; set; }

    /// <summary>Differs after each start of the operating system; empty when unknown.</summary>
    public virtual string BootId => FileIdentity.Boot;

    /// <inheritdoc cref="Suspends.ReadTotal"/>
    public virtual TimeSpan ReadSuspendedTime() => Suspends.ReadTotal();

#pragma warning disable RS0030 // This is the source behind RandomSource.
    public virtual void FillRandom(Span<byte> bytes) => RandomNumberGenerator.Fill(bytes);
#pragma warning restore RS0030

    /// <summary>Repeats a step that blocks for too long to run in the thread pool.</summary>
    /// <param name="step">
    /// Returns how long the loop sleeps unless it is woken, or null to end the loop.
    /// </param>
    public virtual IWorkLoop StartLoop(Func<TimeSpan?> step) => new ThreadLoop(step);

    /// <summary>
    /// Maps the inode of a file, or the time of its last change, to what the node sees. A disk
    /// image preserves both, whereas the copy of a directory that simulates it does not.
    /// </summary>
    public virtual string MapFileAttribute(string path, string actual) => actual;
}
