using System.ComponentModel;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// A row whose object never changes. It therefore suits a model that expects its entities to
/// announce their changes, such as one with change-tracking proxies.
/// </summary>
public abstract class ImmutableRow : INotifyPropertyChanging, INotifyPropertyChanged
{
    private protected ImmutableRow()
    {
    }

    event PropertyChangingEventHandler? INotifyPropertyChanging.PropertyChanging
    {
        add { }
        remove { }
    }

    event PropertyChangedEventHandler? INotifyPropertyChanged.PropertyChanged
    {
        add { }
        remove { }
    }
}
