using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.Host.Output;

namespace Gossip.Crash;

/// <summary>An ext4 file system in a file, whose power can be cut. Needs root.</summary>
internal sealed class LoopDisk : IAsyncDisposable
{
    /// <summary>EXT4_IOC_SHUTDOWN, and its flag to write neither data nor journal.</summary>
    private const uint Shutdown = 0x8004587d;
    private const uint NoLogFlush = 2;

    private const int CloseOnExec = 0x80000;

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-disk-").FullName;
    private int _root = -1;

    public string Mount => Path.Combine(_folder, "mount");

    public Task FormatAsync() => RunAsync("mkdir mount; truncate -s 4G image; mkfs.ext4 -q image");

    /// <summary>Mounts it, as after a boot.</summary>
    public async Task PowerOnAsync()
    {
        await UnmountAsync();
        await RunAsync("mount -o loop image mount");
        _root = Open([.. System.Text.Encoding.UTF8.GetBytes(Mount), 0], CloseOnExec);
    }

    /// <summary>From now on nothing reaches the disk, and what waited in memory is lost.</summary>
    public void Cut()
    {
        var flags = NoLogFlush;
        if (Control(_root, Shutdown, ref flags) != 0)
        {
            throw new Win32Exception();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await UnmountAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task UnmountAsync()
    {
        if (_root >= 0)
        {
            _ = Close(_root);
            _root = -1;
            await RunAsync("umount mount");
        }
    }

    private async Task RunAsync(string line)
    {
        using var run = Process.Start(new ProcessStartInfo("sh", ["-ec", line])
        {
            WorkingDirectory = _folder,
            RedirectStandardError = true,
        })!;
        var errors = await run.StandardError.ReadToEndAsync();
        await run.WaitForExitAsync();
        if (run.ExitCode != 0)
        {
            throw CommandException.Failed("no-disk", $"{line}: {errors.Trim()} (It needs root.)");
        }
    }

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int Close(int file);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Control(int file, nuint request, ref uint flags);
}
