using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Security.Principal;
using Gossip.Actors.Platform;
using Gossip.Actors.Platform.Files;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;

namespace Gossip.Tests.Platform;

/// <summary>These tests run on every system, and imitate the answers of the other ones.</summary>
public sealed class PlatformTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(28, "full", "full")] // ENOSPC
    [InlineData(122, "full", "")] // EDQUOT of Linux
    [InlineData(69, "", "full")] // EDQUOT of macOS
    [InlineData(5, "damage", "damage")] // EIO
    [InlineData(74, "damage", "")] // EBADMSG of Linux; EPROGUNAVAIL of macOS
    [InlineData(117, "damage", "")] // EUCLEAN
    [InlineData(94, "", "damage")] // EBADMSG of macOS
    [InlineData(11, "locked", "")] // EWOULDBLOCK of Linux; EDEADLK of macOS
    [InlineData(35, "", "locked")] // EWOULDBLOCK of macOS
    public void An_errno_has_the_meaning_that_its_system_gives_it(
        int errno, string onLinux, string onMacOS) => Assert.Equal(
        (onLinux, onMacOS), (Meaning(FileErrors.Linux, errno), Meaning(FileErrors.MacOS, errno)));

    [Theory]
    [InlineData(0x80070070, "full")]
    [InlineData(0x80070027, "full")]
    [InlineData(0x8007050F, "full")]
    [InlineData(0x80070017, "damage")]
    [InlineData(0x80070570, "damage")]
    [InlineData(0x80070020, "locked")]
    [InlineData(0x80070005, "")]
    public void Errors_of_Windows_are_recognized(uint result, string meaning) =>
        Assert.Equal(meaning, Meaning(FileErrors.Current, unchecked((int)result)));

    [Fact]
    public void A_full_flush_is_repeated_after_an_interruption()
    {
        var answers = new Queue<int>([4, 4, 0]);
        Assert.True(MacFlush.TryFlush(answers.Dequeue, "file"));
        Assert.Empty(answers);
    }

    [Theory]
    [InlineData(45)] // ENOTSUP
    [InlineData(25)] // ENOTTY
    public void A_file_system_without_full_flushes_is_left_to_fsync(int errno) =>
        Assert.False(MacFlush.TryFlush(() => errno, "file"));

    [Theory]
    [InlineData(5)]
    [InlineData(28)]
    [InlineData(69)]
    public void A_full_flush_that_the_disk_refuses_is_an_error(int errno) => Assert.Equal(
        errno, Assert.Throws<IOException>(() => MacFlush.TryFlush(() => errno, "file")).HResult);

    [Fact]
    public void Every_connection_to_SQLite_asks_for_full_flushes()
    {
        var file = Path.Combine(_folder, "store.db");
        using var writer = SqliteSession.OpenWriter(file);
        using var reader = SqliteSession.OpenReader(file); // The last connection checkpoints.
        Assert.Equal(1L, writer.Scalar("PRAGMA fullfsync"));
        Assert.Equal(1L, reader.Scalar("PRAGMA fullfsync"));
    }

    [Fact]
    public void A_private_file_and_its_new_folder_are_closed_to_other_users()
    {
        var folder = Path.Combine(_folder, "secrets");
        var file = Path.Combine(folder, "secret");
        PrivateFile.Write(file, "first", replaces: false);
        PrivateFile.Write(file, "second", replaces: true);

        Assert.Equal("second", PrivateFile.Read(file, 100));
        if (OperatingSystem.IsWindows())
        {
            AssertOwnerOnly(new FileInfo(file).GetAccessControl());
            AssertOwnerOnly(new DirectoryInfo(folder).GetAccessControl());
        }
        else
        {
            Assert.Equal("600", Convert.ToString((int)File.GetUnixFileMode(file), 8));
            Assert.Equal("700", Convert.ToString((int)File.GetUnixFileMode(folder), 8));
        }
    }

    [Fact]
    public void The_key_store_releases_the_certificates_that_it_imported()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2 imported;
        using (var store = new KeyStore())
        {
            imported = store.Import(new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256)
                .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(99)));
            Assert.NotEqual(IntPtr.Zero, imported.Handle);
        }

        Assert.Equal(IntPtr.Zero, imported.Handle);
    }

    [Fact]
    public void A_denied_port_is_explained_by_the_rules_of_the_system()
    {
        Assert.Contains("below 1024", PortAdvice.DeniedOn(false), StringComparison.Ordinal);
        Assert.Contains("excludedportrange", PortAdvice.DeniedOn(true), StringComparison.Ordinal);
    }

    private static string Meaning(FileErrors errors, int result)
    {
        var e = new IOException("", result);
        return (errors.IsDiskFull(e) ? "full" : "") + (errors.IsDamage(e) ? "damage" : "")
            + (errors.IsLocked(e) ? "locked" : "");
    }

    [SupportedOSPlatform("windows")]
    private static void AssertOwnerOnly(FileSystemSecurity security)
    {
        using var user = WindowsIdentity.GetCurrent();
        Assert.True(security.AreAccessRulesProtected);
        Assert.Equal(
            new HashSet<string> { user.User!.Value, "S-1-5-18", "S-1-5-32-544" },
            security.GetAccessRules(true, true, typeof(SecurityIdentifier))
                .Cast<AuthorizationRule>().Select(r => r.IdentityReference.Value).ToHashSet());
    }
}
