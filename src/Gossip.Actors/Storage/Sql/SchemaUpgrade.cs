namespace Gossip.Actors.Storage.Sql;

/// <summary>The versions of a store's schema before and after it was opened.</summary>
internal readonly record struct SchemaUpgrade(int From, int To)
{
    /// <summary>False for a store that was current, and for a new one.</summary>
    public bool HasMigrated => From > 0 && From < To;
}
