namespace Gossip.Host.Import;

/// <summary>What a setting of Mosquitto applies to.</summary>
internal enum SettingScope
{
    Broker,

    /// <summary>The last listener before it in its file, or else the default listener.</summary>
    Listener,

    /// <summary>The default listener, wherever the setting is.</summary>
    DefaultListener,

    /// <summary>A listener with per_listener_settings, and otherwise the broker.</summary>
    Security,
}

/// <summary>How the import treats a setting of Mosquitto.</summary>
/// <param name="Scope">What the setting applies to.</param>
/// <param name="Reason">Why it is not carried over. Null if the mapping handles it.</param>
/// <param name="Restricts">Whether a listener is left out for it, mostly because it decides who may
/// connect or which names they may use. A feature of the protocol does not.</param>
/// <param name="Same">The value with which Mosquitto behaves as the node does.</param>
internal sealed record MosquittoSetting(
    SettingScope Scope, string? Reason = null, bool Restricts = false, string? Same = null)
{
    /// <summary>Whether clients lose messages or a service without it.</summary>
    public bool IsMissed { get; init; }

    /// <summary>Returns null if nothing is lost without the line.</summary>
    public string? ReasonFor(MosquittoLine line)
    {
        var value = Same is "true" or "false" ? (line.ToSwitch() ? "true" : "false") : line.Word;
        return value == Same ? null : Reason;
    }
}
