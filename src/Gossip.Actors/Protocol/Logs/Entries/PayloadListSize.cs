namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>Upper bound of what payloads take in an entry's payload list.</summary>
internal readonly record struct PayloadListSize(int Payloads, int Fields, long Bytes)
{
    /// <summary>Whether they fit one entry.</summary>
    public bool FitsEntry => Payloads <= ProtocolLimits.PayloadsPerEntryMax
        && Fields <= ProtocolLimits.PayloadFieldsMax
        && Bytes <= ProtocolLimits.PayloadListBytesMax;

    /// <summary>Returns how many of the first payloads share an entry: at least one.</summary>
    public static int CountForEntry(ReadOnlySpan<Payload> payloads)
    {
        var size = default(PayloadListSize);
        for (var count = 0; count < payloads.Length; count++)
        {
            size = size.With([payloads[count]]);
            if (!size.FitsEntry)
            {
                return Math.Max(1, count);
            }
        }

        return payloads.Length;
    }

    public PayloadListSize With(ReadOnlySpan<Payload> payloads)
    {
        var (fields, bytes) = (Fields, Bytes);
        foreach (var payload in payloads)
        {
            fields += 2 + 3 * payload.Headers.Length;
            bytes += BytesOf(payload);
        }

        return new(Payloads + payloads.Length, fields, bytes);
    }

    /// <summary>
    /// UTF-8 takes at most three bytes a character; tags and lengths at most 16.
    /// </summary>
    private static long BytesOf(Payload payload)
    {
        var bytes = payload.Data.Length + 16L;
        foreach (var (name, value) in payload.Headers)
        {
            bytes += 3L * (name.Length + value.Length) + 16;
        }

        return bytes;
    }
}
