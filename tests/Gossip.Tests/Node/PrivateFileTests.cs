using Gossip.Actors.Storage;

namespace Gossip.Tests.Runtime;

[Slow]
public sealed class PrivateFileTests : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _folder =
        Directory.CreateTempSubdirectory("gossip-private-tests-").FullName;

    private string FilePath => Path.Combine(_folder, "secret");

    public void Dispose()
    {
        SetMode(_folder, OwnerOnly | UnixFileMode.UserExecute);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void What_is_written_is_read_and_only_by_its_owner()
    {
        PrivateFile.Write(FilePath, "one", replaces: false);
        Assert.Throws<IOException>(() => PrivateFile.Write(FilePath, "two", replaces: false));
        Assert.Equal("one", PrivateFile.Read(FilePath, 3));
        PrivateFile.Write(FilePath, "three", replaces: true);

        Assert.Equal("three", PrivateFile.Read(FilePath, 100));
        Assert.Throws<IOException>(() => PrivateFile.Read(FilePath, 4));
        Assert.DoesNotContain(FilePath, Directory.GetFileSystemEntries(_folder).Except([FilePath]));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(OwnerOnly, File.GetUnixFileMode(FilePath));
        }
    }

    [UnixFact]
    public void Any_right_of_others_is_one_too_many()
    {
        PrivateFile.Write(FilePath, "one", replaces: false);
        for (var bit = 1; bit < 64; bit <<= 1)
        {
            SetMode(FilePath, OwnerOnly | (UnixFileMode)bit);
            AssertExposed($"chmod 600 {FilePath}");
        }

        SetMode(FilePath, UnixFileMode.UserRead);
        Assert.Equal("one", PrivateFile.Read(FilePath, 100));
    }

    /// <summary>As Kubernetes mounts a Secret for a pod with an fsGroup.</summary>
    [ShellFact("[ $(uname) = Linux ] && [ $(id -u) = 0 ]")]
    public void A_group_may_read_a_file_only_if_root_owns_it()
    {
        PrivateFile.Write(FilePath, "one", replaces: false);
        Provide("0:7700", "440");
        Assert.Equal("one", PrivateFile.Read(FilePath, 100));

        Provide("0:7700", "444");
        AssertExposed("defaultMode: 0440");
        Provide("0:7700", "460");
        AssertExposed("chmod 640");
        Provide("7700:7700", "440");
        AssertExposed("chmod 600");

        void Provide(string owner, string mode)
        {
            using var shell = System.Diagnostics.Process.Start(
                "sh", ["-c", $"chown {owner} \"$0\" && chmod {mode} \"$0\"", FilePath]);
            shell.WaitForExit();
            Assert.Equal(0, shell.ExitCode);
        }
    }

    /// <summary>Who may write in the folder may put another file there; not so in /tmp.</summary>
    [UnixTheory]
    [InlineData(UnixFileMode.GroupWrite, false)]
    [InlineData(UnixFileMode.OtherWrite, false)]
    [InlineData(UnixFileMode.OtherWrite | UnixFileMode.StickyBit, true)]
    [InlineData(UnixFileMode.GroupRead | UnixFileMode.OtherRead, true)]
    public void A_folder_that_others_may_change_is_no_place(UnixFileMode wider, bool isTaken)
    {
        PrivateFile.Write(FilePath, "one", replaces: false);
        SetMode(_folder, OwnerOnly | UnixFileMode.UserExecute | wider);
        if (isTaken)
        {
            Assert.Equal("one", PrivateFile.Read(FilePath, 100));
        }
        else
        {
            AssertExposed($"chmod go-w {_folder}");
        }
    }

    [ShellFact("test -c /dev/full")]
    public void A_full_disk_needs_space_and_no_rights()
    {
        var full = Assert.Throws<IOException>(() => File.WriteAllText("/dev/full", "x"));
        Assert.EndsWith(". Free space on its disk.", PrivateFile.Explain(full, "Run: chmod"),
            StringComparison.Ordinal);
        Assert.Equal("No. Run: chmod.", PrivateFile.Explain(new IOException("No."), "Run: chmod"));
    }

    private void AssertExposed(string what)
    {
        var refusal = Assert.Throws<FileExposedException>(() => PrivateFile.Read(FilePath, 100));
        Assert.Contains(what, refusal.Message, StringComparison.Ordinal);
    }

    private static void SetMode(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, mode);
        }
    }
}
