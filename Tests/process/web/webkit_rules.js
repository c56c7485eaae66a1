// Makes Chromium follow the rules of WebKit on an iPhone. Runs before the page's own scripts.

(() => {
  const isGesture = () => navigator.userActivation.isActive && !!globalThis.event?.isTrusted;

  // An audio context makes sound only if a gesture has started it once.
  const { resume } = AudioContext.prototype, allowed = new WeakSet();
  globalThis.AudioContext = class extends AudioContext {
    constructor(options) {
      super(options);
      if (isGesture()) allowed.add(this);
      else this.suspend();
    }

    resume() {
      if (isGesture()) allowed.add(this);
      return allowed.has(this) ? resume.call(this) : new Promise(() => {});
    }
  };

  // A video that is not on the page ignores `preload`, and fetches nothing before `load`.
  const media = HTMLMediaElement.prototype, source = Object.getOwnPropertyDescriptor(media, "src");
  const { load, setSinkId } = media, deferred = new WeakMap();
  Object.defineProperty(HTMLVideoElement.prototype, "src", {
    get: source.get,
    set(url) {
      deferred.set(this, url);
      queueMicrotask(() => this.isConnected && deferred.has(this) && this.load());
    },
  });
  media.load = function () {
    if (deferred.has(this)) source.set.call(this, deferred.get(this));
    deferred.delete(this);
    load.call(this);
  };

  media.setSinkId = function (id) {
    return isGesture() ? setSinkId.call(this, id) : Promise.reject(new DOMException("no gesture", "NotAllowedError"));
  };
})();
