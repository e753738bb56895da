using System.IO.MemoryMappedFiles;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// What the handlers of the case <c>failing-keys</c> have done. The processes share it as a mapped
/// file, so a kill loses nothing of it.
/// </summary>
internal sealed unsafe class KeyLedger : IDisposable
{
    public const int MessagesPerKey = 10;

    /// <summary>The numbers before those of the keys.</summary>
    private const int Totals = 4;

    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _view;

    public KeyLedger(string folder, int keys)
    {
        var stream = new FileStream(
            Path.Combine(folder, "ledger"), FileMode.OpenOrCreate, FileAccess.ReadWrite,
            FileShare.ReadWrite);
        _file = MemoryMappedFile.CreateFromFile(
            stream, null, (Totals + keys) * sizeof(int), MemoryMappedFileAccess.ReadWrite,
            HandleInheritability.None, leaveOpen: false);
        _view = _file.CreateViewAccessor();
    }

    public bool IsOutage { get => At(0) != 0; set => At(0) = value ? 1 : 0; }

    public int Failures => At(1);

    public int Repeats => At(2);

    /// <summary>The messages that ran before an earlier one of their key was handled.</summary>
    public int OutOfOrder => At(3);

    /// <summary>Whether the key is one of those that fail during the outage.</summary>
    public static bool CanFail(int key) => key % 20 == 0;

    public int HandledOf(int key) => At(Totals + key);

    /// <summary>Records an attempt at a key's message with this number, counted from 0.</summary>
    public bool TryHandle(int key, int number)
    {
        if (number > HandledOf(key))
        {
            Interlocked.Increment(ref At(3));
        }

        if (IsOutage && CanFail(key))
        {
            Interlocked.Increment(ref At(1));
            return false;
        }

        if (Interlocked.CompareExchange(ref At(Totals + key), number + 1, number) > number)
        {
            Interlocked.Increment(ref At(2));
        }

        return true;
    }

    public void Dispose()
    {
        _view.Dispose();
        _file.Dispose();
    }

    private ref int At(int index) =>
        ref ((int*)_view.SafeMemoryMappedViewHandle.DangerousGetHandle())[index];
}
