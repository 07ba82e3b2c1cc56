import{e as o,f as r}from"./chunk-MMSHHSQU.js";import"./chunk-EL3YI336.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
