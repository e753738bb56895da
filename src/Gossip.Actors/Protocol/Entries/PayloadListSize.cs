namespace Gossip.Actors.Protocol;

/// <summary>Upper bound of what payloads take in an entry's payload list.</summary>
internal readonly record struct PayloadListSize(int Payloads, int Fields, long Bytes)
{
    /// <summary>Whether they fit one entry.</summary>
    public bool FitsEntry => Payloads <= ProtocolLimits.PayloadsPerEntryMax
        && Fields <= ProtocolLimits.PayloadFieldsMax
        && Bytes <= ProtocolLimits.PayloadListBytesMax;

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
    private static long BytesOf(Payload payload) => payload.Data.Length + 16L
        + (payload.Headers.IsEmpty
            ? 0
            : payload.Headers.Sum(h => 3L * (h.Key.Length + h.Value.Length) + 16));
}
