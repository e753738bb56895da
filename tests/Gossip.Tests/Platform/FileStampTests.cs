using Gossip.Actors.Platform.Files;

namespace Gossip.Tests.Platform;

/// <summary>The structures are written field by field, as the systems document them.</summary>
public sealed class FileStampTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_stamp_on_Windows_follows_the_file_and_its_journal_record(ushort version)
    {
        var stamp = WindowsFileStamp.Parse(UsnRecord(version, file: 7, usn: 4096));

        Assert.EndsWith(" 4096", stamp, StringComparison.Ordinal);
        Assert.NotEqual(stamp, WindowsFileStamp.Parse(UsnRecord(version, file: 8, usn: 4096)));
        Assert.Null(WindowsFileStamp.Parse(UsnRecord(version, file: 7, usn: 0)));
    }

    [Fact]
    public void An_unknown_or_short_journal_record_gives_no_stamp()
    {
        Assert.Null(WindowsFileStamp.Parse(UsnRecord(4, file: 7, usn: 4096)));
        Assert.Null(WindowsFileStamp.Parse(UsnRecord(2, file: 7, usn: 4096).AsSpan(..40)));
    }

    [Fact]
    public void A_stamp_on_macOS_needs_a_structure_with_the_expected_layout()
    {
        // Device, mode and links; inode; owner and group; raw device; four times; length.
        long[] fields = [1, 77, 2, 0, 10, 1, 20, 2, 30, 3, 40, 4, 8192];
        byte[] status = [.. fields.SelectMany(BitConverter.GetBytes)];

        Assert.Equal("77@40.000000004 30.000000003", MacFileStamp.Parse(status, 8192));
        Assert.Null(MacFileStamp.Parse(status, 4096));
        Assert.Null(MacFileStamp.Parse(new byte[144], 0));
    }

    [Fact]
    public void A_stamp_includes_the_path_and_a_failure_gives_none()
    {
        Assert.NotEqual(FileStamp.Of("a", _ => "same"), FileStamp.Of("b", _ => "same"));
        Assert.Null(FileStamp.Of("a", _ => null));
        Assert.Null(FileStamp.Of("a", _ => throw new EntryPointNotFoundException()));
        Assert.Null(FileStamp.Of("no such file", WindowsFileStamp.Read));
        Assert.Null(FileStamp.Of("no such file", MacFileStamp.Read));
    }

    private static byte[] UsnRecord(ushort version, byte file, long usn)
    {
        var idBytes = version == 2 ? 8 : 16;
        return
        [
            .. BitConverter.GetBytes(44 + (2 * idBytes)), .. BitConverter.GetBytes(version), 0, 0,
            .. Enumerable.Repeat(file, idBytes), .. Enumerable.Repeat((byte)5, idBytes),
            .. BitConverter.GetBytes(usn), .. new byte[28],
        ];
    }
}
