import{e as o,f as r}from"./chunk-3CJD3ETH.js";import"./chunk-MQDE6IEI.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
