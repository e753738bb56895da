namespace Gossip.Actors.Platform.Files;

/// <summary>
/// Classifies errors of files. On Unix, an exception's HResult is the errno, and Linux and macOS
/// number some errors differently. The HRESULTs of Windows are negative, so they match no errno.
/// </summary>
internal sealed class FileErrors(int quotaExceeded, int wouldBlock, int[] corrupt)
{
    private const int InputOutput = 5;
    private const int NoSpace = 28;

    private const int WindowsError = unchecked((int)0x80070000);
    private const int WindowsCrc = WindowsError | 23;
    private const int WindowsSharingViolation = WindowsError | 32;
    private const int WindowsHandleDiskFull = WindowsError | 39;
    private const int WindowsDiskFull = WindowsError | 112;
    private const int WindowsQuotaExceeded = WindowsError | 1295;
    private const int WindowsFileCorrupt = WindowsError | 1392;

    /// <summary>EDQUOT, EWOULDBLOCK, and EBADMSG and EUCLEAN.</summary>
    public static FileErrors Linux { get; } = new(122, 11, [74, 117]);

    /// <summary>EDQUOT, EWOULDBLOCK and EBADMSG, from bsd/sys/errno.h of XNU.</summary>
    public static FileErrors MacOS { get; } = new(69, 35, [94]);

    public static FileErrors Current => OperatingSystem.IsMacOS() ? MacOS : Linux;

    public bool IsDiskFull(Exception e) => e.HResult == quotaExceeded
        || e.HResult is NoSpace or WindowsDiskFull or WindowsHandleDiskFull or WindowsQuotaExceeded;

    /// <summary>Whether the disk or the file system has lost the data.</summary>
    public bool IsDamage(Exception e) =>
        corrupt.Contains(e.HResult) || e.HResult is InputOutput or WindowsCrc or WindowsFileCorrupt;

    /// <summary>Whether another process has locked the file.</summary>
    public bool IsLocked(Exception e) =>
        e.HResult == wouldBlock || e.HResult == WindowsSharingViolation;
}
